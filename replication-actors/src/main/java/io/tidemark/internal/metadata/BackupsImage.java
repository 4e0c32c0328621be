package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The part of the cluster's metadata that describes backups and restores. It lets a new controller
 * continue this work after a failover, and tells every node which requests and background tasks
 * must wait for a restore.
 *
 * @param topics the topics of a restore that is not finished yet, each mapped to whether its
 *     replicas are still downloading records
 * @param orders each node's {@code tidemark.restore} settings, by broker ID, until the new cluster
 *     is restored
 * @param origin the cluster from whose backup this cluster was restored, if any
 * @param writer this cluster's right to write to its folder in the backup store
 */
public record BackupsImage(
    BackupStatus status,
    RestoreState restore,
    PMap<UUID, Boolean> topics,
    PMap<Integer, RestoreOrder> orders,
    RestoreOrigin origin,
    StoreOwnership writer) {

  static final BackupsImage NONE =
      new BackupsImage(
          BackupStatus.OFF,
          RestoreState.NONE,
          TreePMap.empty(),
          TreePMap.empty(),
          RestoreOrigin.NONE,
          StoreOwnership.NONE);

  /**
   * Returns whether the cluster rejects applications' requests, because its restore at startup is
   * incomplete, or a restore was cancelled.
   */
  public boolean isClosed() {
    return !orders.isEmpty() || restore.cancelled();
  }

  /**
   * Returns whether the cluster has ever used a backup store. This stays true even if the current
   * controller lacks {@code tidemark.backup.url}.
   */
  public boolean hasHadStore() {
    return status.enabled()
        || writer.mark().number() > 0
        || writer.standing() == StoreOwnership.Status.FENCED;
  }

  /** Returns whether a restore has paused the application's timers, external calls, jobs, outboxes, projections and leader elections. The original cluster may still be running them. */
  public boolean pausesSideEffects() {
    return isClosed() || origin.paused();
  }

  /**
   * Returns whether the topic's replicas are still downloading the backup. Its partitions have no
   * leaders until they finish.
   */
  public boolean fills(UUID topicId) {
    return topics.getOrDefault(topicId, false);
  }

  /** Returns how the current or most recent restore affects the topic's replicas. */
  public TopicRestoreState of(UUID topicId) {
    return new TopicRestoreState(
        fills(topicId) && !restore.cancelled() ? restore : null,
        restore.seals(),
        topics.containsKey(topicId),
        restore.fencedBelow());
  }

  BackupsImage with(BackupStatus newer) {
    return new BackupsImage(newer, restore, topics, orders, origin, writer);
  }

  BackupsImage with(RestoreState newer) {
    return new BackupsImage(
        status,
        newer,
        newer.phase() == RestoreState.Phase.NONE ? NONE.topics : topics,
        newer.phase() == RestoreState.Phase.OPEN ? NONE.orders : orders,
        origin,
        writer);
  }

  BackupsImage with(MetadataRecord.RestoreOrdered ordered) {
    return new BackupsImage(
        status,
        restore,
        topics,
        !ordered.order().exists()
            ? orders.minus(ordered.brokerId())
            : orders.plus(ordered.brokerId(), ordered.order()),
        origin,
        writer);
  }

  BackupsImage with(RestoreOrigin newer) {
    return new BackupsImage(status, restore, topics, orders, newer, writer);
  }

  BackupsImage with(MetadataRecord.TopicRestored topic) {
    return new BackupsImage(
        status, restore, topics.plus(topic.topicId(), topic.filling()), orders, origin, writer);
  }

  BackupsImage with(StoreOwnership newer) {
    return new BackupsImage(status, restore, topics, orders, origin, newer);
  }

  BackupsImage without(UUID topicId) {
    return new BackupsImage(status, restore, topics.minus(topicId), orders, origin, writer);
  }

  /** Returns the records that rebuild this part of the metadata in a snapshot. There are none if the cluster has never had a backup or a restore. */
  List<MetadataRecord> records() {
    List<MetadataRecord> records = new ArrayList<>();
    if (!equals(NONE)) {
      records.add(new MetadataRecord.BackupsChanged(status));
      records.add(new MetadataRecord.StoreWriterChanged(writer));
      records.add(new MetadataRecord.RestoreChanged(restore));
      topics.forEach((id, filling) -> records.add(new MetadataRecord.TopicRestored(id, filling)));
      orders.forEach((id, order) -> records.add(new MetadataRecord.RestoreOrdered(id, order)));
      records.add(new MetadataRecord.OriginChanged(origin));
    }
    return records;
  }
}
