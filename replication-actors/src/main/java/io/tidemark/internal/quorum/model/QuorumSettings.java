package io.tidemark.internal.quorum.model;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.replication.ReplicaSettings;

/**
 * Settings for elections and replication in the controller quorum. A dead leader is replaced within
 * about 1.5 fetch timeouts, unless it has only just been elected. With shorter timeouts, an
 * overloaded host looks dead, and only Raft's pre-vote, in which a voter first asks whether the
 * others would elect it, prevents a needless election.
 *
 * @param electionTimeoutMs a voter that knows no leader starts an election after a random time
 *     between this timeout and twice its value, in ms
 * @param fetchTimeoutMs how long a follower waits for a response to its fetches before it considers
 *     the leader dead, in ms. A leader resigns if no majority has fetched for 1.5 times this
 *     timeout, or longer if disks are slow
 * @param requestTimeoutMs how long to wait for a response, in addition to the time that a fetch may
 *     wait at the leader, in ms
 * @param fetchMaxWaitMs how long a fetch without new records waits at the leader, in ms; must be
 *     well below the fetch timeout
 * @param retryBackoffMs pause after a failed fetch, in ms
 * @param helloIntervalMs interval between the Hello requests with which a node asks the others for
 *     the current voters and leader, in ms
 * @param fetchMaxBytes maximum size of a fetch, in bytes. A response must fit into the smallest
 *     frame that any node may have, because the leader's frames can be smaller than the follower's
 * @param snapshotIntervalBytes how many bytes the metadata log grows between two snapshots
 * @param singleNodeBootstrapDelayMs how long a node with an empty directory that is the only
 *     configured voter waits to be contacted by an existing cluster before it forms a new one, in
 *     ms
 */
public record QuorumSettings(
    int electionTimeoutMs,
    int fetchTimeoutMs,
    int requestTimeoutMs,
    int fetchMaxWaitMs,
    int retryBackoffMs,
    int helloIntervalMs,
    int fetchMaxBytes,
    long snapshotIntervalBytes,
    int singleNodeBootstrapDelayMs) {

  private static final int PENDING_MAX_BYTES = 16 << 20;

  public static final QuorumSettings DEFAULT =
      new QuorumSettings(
          /* electionTimeoutMs= */ 500,
          /* fetchTimeoutMs= */ 1_000,
          /* requestTimeoutMs= */ 400,
          /* fetchMaxWaitMs= */ 250,
          /* retryBackoffMs= */ 50,
          /* helloIntervalMs= */ 200,
          /* fetchMaxBytes= */ 128 << 10,
          /* snapshotIntervalBytes= */ 4 << 20,
          /* singleNodeBootstrapDelayMs= */ 2_000);

  public long electionTimeoutNanos() {
    return MILLISECONDS.toNanos(electionTimeoutMs);
  }

  public long fetchTimeoutNanos() {
    return MILLISECONDS.toNanos(fetchTimeoutMs);
  }

  public long requestTimeoutNanos() {
    return MILLISECONDS.toNanos(requestTimeoutMs);
  }

  public long retryBackoffNanos() {
    return MILLISECONDS.toNanos(retryBackoffMs);
  }

  public long singleNodeBootstrapDelayNanos() {
    return MILLISECONDS.toNanos(singleNodeBootstrapDelayMs);
  }

  public long helloIntervalNanos() {
    return MILLISECONDS.toNanos(helloIntervalMs);
  }

  /**
   * Returns the settings for replicating the metadata log. The fetch timeout serves as the maximum
   * lag time, so that an idle fetch waits at most a third of it. These settings do not detect slow
   * disks.
   */
  public ReplicaSettings replication() {
    return new ReplicaSettings(
        fetchMaxBytes,
        fetchMaxWaitMs,
        1,
        fetchTimeoutMs,
        requestTimeoutMs,
        retryBackoffMs,
        PENDING_MAX_BYTES,
        ReplicaSettings.DEFAULT.retentionCheckMs(),
        /* slowFollowerTimeMaxMs= */ Integer.MAX_VALUE,
        /* flushTimeMaxMs= */ Integer.MAX_VALUE);
  }
}
