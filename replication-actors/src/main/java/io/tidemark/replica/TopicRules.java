package io.tidemark.replica;

import io.tidemark.log.compaction.CompactionSettings;
import io.tidemark.metadata.Tiering;
import io.tidemark.metadata.TimestampRules;

/**
 * The settings of a topic that its replicas need.
 *
 * @param minInsyncReplicas a write is committed only while at least this many replicas are in sync
 * @param maxBatchBytes maximum size of a produced batch
 * @param retentionBytes minimum size of the records that each partition keeps; {@link #UNLIMITED}
 *     keeps all
 * @param retentionMs minimum time for which a record is kept; {@link #UNLIMITED} keeps it forever
 * @param internal whether only the brokers' coordinators can write to the topic
 * @param compaction null if the topic is not compacted
 * @param tiering null if the topic is not tiered
 */
public record TopicRules(
    int minInsyncReplicas,
    int maxBatchBytes,
    long retentionBytes,
    long retentionMs,
    TimestampRules timestamps,
    boolean internal,
    CompactionSettings compaction,
    Tiering tiering) {
  public static final long UNLIMITED = -1;

  /** For a topic that keeps the producers' timestamps and is neither compacted nor tiered. */
  public TopicRules(
      int minInsyncReplicas,
      int maxBatchBytes,
      long retentionBytes,
      long retentionMs,
      long timestampAfterMaxMs,
      boolean internal) {
    this(
        minInsyncReplicas,
        maxBatchBytes,
        retentionBytes,
        retentionMs,
        TimestampRules.upTo(timestampAfterMaxMs),
        internal,
        null,
        null);
  }

  boolean hasRetention() {
    return retentionBytes != UNLIMITED || retentionMs != UNLIMITED || tiering != null;
  }

  /** Rules without retention limits. */
  public static TopicRules keepingAll(int minInsyncReplicas, int maxBatchBytes) {
    return new TopicRules(minInsyncReplicas, maxBatchBytes, UNLIMITED, UNLIMITED, UNLIMITED, false);
  }
}
