package io.tidemark.client;

import io.tidemark.internal.wire.ReplicaMessage;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica.
 *
 * @param partition its number in the topic
 * @param leader whether it leads the partition
 * @param lastEpoch the leader epoch of its last record; −1 when it has none
 * @param startOffset offset of its first record
 * @param endOffset offset of the next record that it will append
 * @param truncatedRecords how many records it has truncated since its start, to follow a leader
 * @param refusedBatches how many fetched batches it has rejected since its start, because they were
 *     damaged or misplaced
 * @param failure why the replica is offline; null when its log works
 * @param epochsByStartOffset the last 32 leader epochs in its log, each under the offset at which
 *     the epoch starts
 */
public record ReplicaDescription(
    int partition,
    int brokerId,
    boolean leader,
    int leaderEpoch,
    int lastEpoch,
    long startOffset,
    long endOffset,
    long highWatermark,
    long truncatedRecords,
    long refusedBatches,
    @Nullable String failure,
    NavigableMap<Long, Integer> epochsByStartOffset) {

  static ReplicaDescription of(ReplicaMessage.Described it) {
    NavigableMap<Long, Integer> epochs = new TreeMap<>();
    it.details().epochs().forEach(epoch -> epochs.put(epoch.startOffset(), epoch.epoch()));
    return new ReplicaDescription(
        it.partition().partition(),
        it.brokerId(),
        it.leader(),
        it.leaderEpoch(),
        it.lastEpoch(),
        it.startOffset(),
        it.endOffset(),
        it.highWatermark(),
        it.truncatedRecords(),
        it.refusedBatches(),
        it.failure(),
        Collections.unmodifiableNavigableMap(epochs));
  }
}
