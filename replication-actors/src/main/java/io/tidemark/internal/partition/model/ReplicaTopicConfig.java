package io.tidemark.internal.partition.model;

import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.metadata.TimestampRules;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic that its replicas need.
 *
 * @param minInsyncReplicas a write is committed only while at least this many replicas are in sync
 * @param maxBatchBytes maximum size of a produced batch
 * @param retentionBytes the size of a partition above which its oldest records are deleted; {@link
 *     #UNLIMITED} for no size limit
 * @param retentionMs the age after which records are deleted; {@link #UNLIMITED} for no age limit
 * @param internal whether Tidemark keeps its own state, such as consumer groups, in the topic, so
 *     that clients may not produce to it
 * @param compaction the settings for log compaction; null if the topic is not compacted
 */
public record ReplicaTopicConfig(
    int minInsyncReplicas,
    int maxBatchBytes,
    long retentionBytes,
    long retentionMs,
    TimestampRules timestamps,
    boolean internal,
    @Nullable CompactionSettings compaction) {
  public static final long UNLIMITED = -1;

  /** Returns whether old records are deleted, because of a size limit or an age limit. */
  public boolean hasRetention() {
    return retentionBytes != UNLIMITED || retentionMs != UNLIMITED;
  }
}
