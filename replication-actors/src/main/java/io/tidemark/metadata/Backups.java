package io.tidemark.metadata;

import io.tidemark.common.BackupStatus;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.RestoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The state of backups and restores in the metadata.
 *
 * @param topics the restored topics until the restore is finished; true while one is being filled
 */
public record Backups(BackupStatus status, RestoreState restore, PMap<UUID, Boolean> topics) {

  static final Backups NONE = new Backups(BackupStatus.OFF, RestoreState.NONE, TreePMap.empty());

  /** Returns whether the topic's replicas still read the backup. It has no leaders until then. */
  public boolean fills(UUID topicId) {
    return topics.getOrDefault(topicId, false);
  }

  public TopicRestore of(UUID topicId) {
    return new TopicRestore(
        fills(topicId) ? restore : null,
        restore.seals(),
        topics.containsKey(topicId),
        restore.fencedBelow());
  }

  Backups with(BackupStatus newer) {
    return new Backups(newer, restore, topics);
  }

  Backups with(RestoreState newer) {
    return new Backups(
        status, newer, newer.phase() == RestoreState.Phase.NONE ? NONE.topics : topics);
  }

  Backups with(MetadataRecord.TopicRestored topic) {
    return new Backups(status, restore, topics.plus(topic.topicId(), topic.filling()));
  }

  Backups without(UUID topicId) {
    return new Backups(status, restore, topics.minus(topicId));
  }

  /** The records of a snapshot; none for a cluster that never had a backup or a restore. */
  List<MetadataRecord> records() {
    List<MetadataRecord> records = new ArrayList<>();
    if (!equals(NONE)) {
      records.add(new MetadataRecord.BackupsChanged(status));
      records.add(new MetadataRecord.RestoreChanged(restore));
      topics.forEach((id, filling) -> records.add(new MetadataRecord.TopicRestored(id, filling)));
    }
    return records;
  }
}
