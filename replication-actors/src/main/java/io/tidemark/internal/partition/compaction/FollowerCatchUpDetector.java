package io.tidemark.internal.partition.compaction;

import io.tidemark.internal.replication.leader.FollowerProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells a leader whether an out-of-sync follower is making progress, so that compaction can wait
 * for it. A follower that is behind the compacted range must restart its copy whenever the leader
 * compacts again, so with frequent compaction it would never catch up.
 */
final class FollowerCatchUpDetector {
  /** A follower that has not advanced for this long no longer counts, in ms. */
  private static final long STALLED_MS = 1_000;

  private final Map<Integer, Long> endOffsets = new HashMap<>();
  private long advancingUntilMs;

  /**
   * Compares the followers' log end offsets with those of the previous call, and notes whether an
   * out-of-sync follower has advanced.
   *
   * @param followers empty unless this replica leads
   * @param nowMs monotonic time in ms
   */
  void observe(Map<Integer, FollowerProgress> followers, List<Integer> isr, long nowMs) {
    endOffsets.keySet().retainAll(followers.keySet());
    followers.forEach(
        (id, progress) -> {
          Long before = endOffsets.put(id, progress.endOffset());
          if (before != null && before != progress.endOffset() && !isr.contains(id)) {
            advancingUntilMs = nowMs + STALLED_MS;
          }
        });
  }

  /** Returns whether an out-of-sync follower was seen to advance within the last second. */
  boolean isAnyAdvancing(long nowMs) {
    return nowMs < advancingUntilMs;
  }
}
