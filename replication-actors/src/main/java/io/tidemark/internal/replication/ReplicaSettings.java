package io.tidemark.internal.replication;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * The size limits and timeouts with which a node's leaders and followers replicate their logs.
 *
 * @param fetchMaxBytes maximum size of a fetch in bytes; the first batch may exceed it
 * @param fetchMaxWaitMs how long a fetch waits at the leader for data, in ms
 * @param fetchMinBytes the leader responds to a waiting fetch as soon as this many bytes are
 *     available
 * @param lagTimeMaxMs how long a follower may fail to catch up before it is removed from the ISR,
 *     in ms
 * @param requestTimeoutMs how long to wait for a response before the request counts as lost, in
 *     addition to the time that a fetch may wait at the leader, in ms
 * @param retryBackoffMs pause after a failed request, in ms
 * @param pendingMaxBytes maximum size of the writes that wait for a leader's disk, in bytes
 * @param retentionCheckMs how often a leader checks for records that can be deleted, in ms
 * @param slowFollowerTimeMaxMs how long a follower may delay the commit of records that a majority
 *     of the replicas already has, before it is removed from the ISR, in ms. The leader extends
 *     this limit while the majority is slow too
 * @param flushTimeMaxMs how long a broker's disk may delay writes before the broker hands its
 *     partition leaderships to other brokers, in ms
 */
public record ReplicaSettings(
    int fetchMaxBytes,
    int fetchMaxWaitMs,
    int fetchMinBytes,
    long lagTimeMaxMs,
    long requestTimeoutMs,
    long retryBackoffMs,
    int pendingMaxBytes,
    long retentionCheckMs,
    long slowFollowerTimeMaxMs,
    long flushTimeMaxMs) {

  /** While no data arrives, the wait of each fetch is doubled up to this limit. */
  public static final int IDLE_WAIT_MAX_MS = 10_000;

  /**
   * The minimum time from a follower's last update of the high watermark to an empty response with
   * the next update. Without it, empty responses would double the number of messages under light
   * load.
   */
  public static final long HIGH_WATERMARK_INTERVAL_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The minimum time between high watermark updates for a follower that may be serving consumers.
   */
  public static final long HIGH_WATERMARK_CONSUMER_INTERVAL_NANOS = MILLISECONDS.toNanos(5);

  /**
   * A single write counts as slow if it is late by {@link #slowFollowerTimeMaxMs} divided by this
   * number.
   */
  public static final int SLOW_WRITES_PER_TIMEOUT = 4;

  public static final ReplicaSettings DEFAULT =
      new ReplicaSettings(
          /* fetchMaxBytes= */ 1 << 20,
          /* fetchMaxWaitMs= */ 500,
          /* fetchMinBytes= */ 1,
          /* lagTimeMaxMs= */ 30_000,
          /* requestTimeoutMs= */ 2_000,
          /* retryBackoffMs= */ 50,
          /* pendingMaxBytes= */ 16 << 20,
          /* retentionCheckMs= */ 30_000,
          /* slowFollowerTimeMaxMs= */ 800,
          /* flushTimeMaxMs= */ 5_000);

  /**
   * Returns how long the fetch of an idle follower may wait at the leader. It is much shorter than
   * the lag time, so that the follower does not seem to lag.
   */
  public int idleWaitMaxMs() {
    return (int) Math.max(fetchMaxWaitMs, Math.min(IDLE_WAIT_MAX_MS, lagTimeMaxMs / 3 - 1));
  }

  /**
   * Returns by how much a replica's write must outlast the other replicas' writes to count as slow.
   */
  public long slowWriteNanos() {
    return MILLISECONDS.toNanos(slowFollowerTimeMaxMs) / SLOW_WRITES_PER_TIMEOUT;
  }
}
