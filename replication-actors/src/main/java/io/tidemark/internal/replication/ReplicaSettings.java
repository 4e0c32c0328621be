package io.tidemark.internal.replication;

/**
 * The size limits and timeouts with which a node's leaders and followers replicate their logs.
 *
 * @param fetchMaxBytes maximum size of a fetch in bytes; the first batch may exceed it
 * @param fetchMaxWaitMs how long a fetch waits at the leader for data, in ms
 * @param fetchMinBytes a waiting fetch is answered as soon as this many bytes are available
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
   * Minimum time from a follower's last update of the high watermark to an empty answer with the
   * next update. Without it, empty answers would double the number of messages under light load.
   */
  public static final long HIGH_WATERMARK_INTERVAL_NANOS = 100_000_000;

  /**
   * The minimum time between high watermark updates for a follower that may be serving consumers.
   */
  public static final long HIGH_WATERMARK_READERS_INTERVAL_NANOS = 5_000_000;

  /**
   * A single write counts as slow if it is late by {@link #slowFollowerTimeMaxMs} divided by this
   * number.
   */
  public static final int SLOW_WRITES = 4;

  public static final long NANOS_PER_MS = 1_000_000;

  public static final ReplicaSettings DEFAULT =
      new ReplicaSettings(1 << 20, 500, 1, 30_000, 2_000, 50, 16 << 20, 30_000, 800, 5_000);

  /** Settings under which only the lag time limits how long a slow disk is waited for. */
  public ReplicaSettings(
      int fetchMaxBytes,
      int fetchMaxWaitMs,
      int fetchMinBytes,
      long lagTimeMaxMs,
      long requestTimeoutMs,
      long retryBackoffMs,
      int pendingMaxBytes,
      long retentionCheckMs) {
    this(
        fetchMaxBytes,
        fetchMaxWaitMs,
        fetchMinBytes,
        lagTimeMaxMs,
        requestTimeoutMs,
        retryBackoffMs,
        pendingMaxBytes,
        retentionCheckMs,
        Integer.MAX_VALUE,
        Integer.MAX_VALUE);
  }

  /**
   * How long an idle fetch may wait. It is much shorter than the lag time, so that the follower
   * does not seem to lag.
   */
  public int idleWaitMaxMs() {
    return (int) Math.max(fetchMaxWaitMs, Math.min(IDLE_WAIT_MAX_MS, lagTimeMaxMs / 3 - 1));
  }

  /** A replica's write counts as slow if it ends this long after the other replicas' writes. */
  public long slowWriteNanos() {
    return slowFollowerTimeMaxMs * NANOS_PER_MS / SLOW_WRITES;
  }
}
