package io.tidemark.management.internal.status;

import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One row of the dashboard's topic table, with the topic's size and configuration.
 *
 * @param replicas the highest replica count of any partition, without replicas that a reassignment
 *     is adding
 * @param bytes the size on disk, counting one replica per partition, or -1 if the leader of some
 *     partition has not reported
 * @param offsets the distance from the start offset to the high watermark, summed over all
 *     partitions, or -1 if unknown
 * @param settings null if the caller may not see the topic's configuration
 */
public record TopicRow(
    String name,
    boolean internal,
    int partitions,
    int replicas,
    long bytes,
    long offsets,
    @Nullable Settings settings) {
  /**
   * The topic's configuration.
   *
   * @param retentionBytes the size limit of each partition, or −1 for no limit
   * @param retentionMs how long records are kept, or −1 for no limit
   * @param own the settings that were set explicitly for this topic
   * @param all the explicit settings together with the defaults
   */
  public record Settings(
      boolean compacted,
      long retentionBytes,
      long retentionMs,
      Map<String, String> own,
      Map<String, String> all) {
    static Settings of(TopicImage topic) {
      TopicConfig config = topic.config();
      boolean ignoresRetention = TopicConfig.isOnlyCompacted(topic.allConfigs());
      return new Settings(
          config.compaction() != null,
          ignoresRetention ? TopicConfig.UNLIMITED : config.retentionBytes(),
          ignoresRetention ? TopicConfig.UNLIMITED : config.retentionMs(),
          new TreeMap<>(topic.configs()),
          topic.allConfigs());
    }
  }

  public static TopicRow of(ClusterView view, String name, boolean withSettings) {
    List<PartitionId> partitions = view.image().partitionsOf(name);
    List<ReplicaStatus> logs =
        partitions.stream().flatMap(it -> view.leaderLog(it).stream()).toList();
    boolean areAllReported = logs.size() == partitions.size();
    return new TopicRow(
        name,
        TopicName.isInternal(name),
        partitions.size(),
        partitions.stream()
            .map(view.image()::requirePartition)
            .mapToInt(it -> it.replicas().size() - it.adding().size())
            .max()
            .orElse(0),
        areAllReported ? logs.stream().mapToLong(ReplicaStatus::bytes).sum() : -1,
        areAllReported ? logs.stream().mapToLong(TopicRow::countCommittedOffsets).sum() : -1,
        withSettings ? Settings.of(view.image().requireTopic(name)) : null);
  }

  private static long countCommittedOffsets(ReplicaStatus log) {
    return Math.max(0, log.highWatermark() - log.startOffset());
  }
}
