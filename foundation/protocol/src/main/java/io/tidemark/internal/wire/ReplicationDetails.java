package io.tidemark.internal.wire;

import java.util.List;

/**
 * The leader epochs, follower progress and truncations of a replica, from which the dashboard draws
 * the replica's partition. They are sent only on request, because they would multiply the size of
 * the nodes' regular status reports.
 *
 * @param epochs the most recent leader epochs in the replica's log, oldest first
 * @param followers the progress of the followers; empty unless the replica is the leader
 * @param truncations the most recent truncations since the replica started, oldest first
 */
public record ReplicationDetails(
    List<Epoch> epochs, List<Follower> followers, List<Truncation> truncations) {
  public static final ReplicationDetails NONE =
      new ReplicationDetails(List.of(), List.of(), List.of());

  /** A leader epoch, and the offset of its first record in the log. */
  public record Epoch(int epoch, long startOffset) {}

  /**
   * A follower as its leader sees it.
   *
   * @param endOffset the last log end offset that it has acknowledged; −1 before its first fetch
   * @param lagMs the time since it last had all of the leader's records; 0 if it has them now
   */
  public record Follower(int brokerId, long endOffset, long lagMs) {}

  /**
   * Describes a log truncation for the dashboard. It has an age instead of a timestamp, because the
   * nodes' clocks differ.
   */
  public record Truncation(long ageMs, String description) {}
}
