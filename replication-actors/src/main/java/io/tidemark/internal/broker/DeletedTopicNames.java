package io.tidemark.internal.broker;

import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Remembers the names of the most recently deleted topics. A broker stops a topic's replicas and
 * erases their logs after the metadata has forgotten the topic, so messages about that work could
 * otherwise show only the topic's ID.
 */
final class DeletedTopicNames {
  private static final int MAX_NAMES = 1_000;

  private final Map<UUID, String> names = new LinkedHashMap<>();

  void handleMetadataChange(MetadataChange change) {
    for (PartitionId partition : change.partitions()) {
      TopicImage topic = change.before().topicsById().get(partition.topicId());
      if (topic != null && !change.after().topicsById().containsKey(partition.topicId())) {
        names.put(partition.topicId(), topic.name());
        if (names.size() > MAX_NAMES) {
          names.remove(names.keySet().iterator().next());
        }
      }
    }
  }

  /**
   * Returns a partition's name like {@link MetadataImage#nameOf}, even if its topic has been
   * deleted.
   */
  String nameOf(PartitionId partition, MetadataImage image) {
    String deleted = names.get(partition.topicId());
    return deleted == null ? image.nameOf(partition) : partition.describe(deleted);
  }
}
