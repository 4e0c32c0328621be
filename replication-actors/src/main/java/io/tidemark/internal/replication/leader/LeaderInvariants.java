package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.invariant.Invariant.COMMITTED_RECORDS_ARE_DURABLE;
import static io.tidemark.internal.invariant.Invariant.LEADER_HIGH_WATERMARK_NEVER_DECREASES;
import static io.tidemark.internal.invariant.Invariant.ONLY_COMMITTED_RECORDS_ARE_READ;
import static io.tidemark.internal.invariant.Invariant.ONLY_DURABLE_RECORDS_ARE_ACKNOWLEDGED;
import static io.tidemark.internal.invariant.Invariant.ONLY_MATCHING_LOGS_ACKNOWLEDGE;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.List;

/**
 * Checks what holds for the leader of any log, whether it commits records with the in-sync replicas
 * of a partition or with a majority of the controller quorum.
 */
public final class LeaderInvariants {
  private LeaderInvariants() {}

  /** Checks the high watermark after a step, given its value after the previous step. */
  public static void checkHighWatermark(long before, long after, LogState log) {
    LEADER_HIGH_WATERMARK_NEVER_DECREASES.check(after >= before, "from %s to %s", before, after);
    COMMITTED_RECORDS_ARE_DURABLE.check(
        after <= log.endOffset(), "high watermark %s, log end offset %s", after, log.endOffset());
  }

  /** Checks a fetch that the leader has just counted as an acknowledgement. */
  static void checkAcknowledgement(
      FetchRequest fetch, Fetcher.Follower follower, FollowerProgress counted, LogState log) {
    ONLY_DURABLE_RECORDS_ARE_ACKNOWLEDGED.check(
        counted.endOffset() <= follower.ackOffset(),
        "broker %s has acknowledged offset %s, but counts with offset %s",
        follower.replicaId(),
        follower.ackOffset(),
        counted.endOffset());
    ONLY_MATCHING_LOGS_ACKNOWLEDGE.check(
        fetch.leaderEpoch() < 0 || fetch.leaderEpoch() == log.lastEpoch(),
        "broker %s fetches in epoch %s from the leader of epoch %s",
        follower.replicaId(),
        fetch.leaderEpoch(),
        log.lastEpoch());
    ONLY_MATCHING_LOGS_ACKNOWLEDGE.check(
        fetch.lastFetchedEpoch() < 0 || endsWithin(log, fetch),
        "%s does not match the leader's epochs %s",
        fetch,
        log.epochs());
  }

  /** Returns whether the follower's last epoch reaches at least as far in the leader's log. */
  private static boolean endsWithin(LogState log, FetchRequest fetch) {
    List<LeaderEpochs.Entry> epochs = log.epochs().entries();
    long epochEnd = log.endOffset();
    int index = epochs.size() - 1;
    while (index >= 0 && epochs.get(index).epoch() > fetch.lastFetchedEpoch()) {
      epochEnd = epochs.get(index).startOffset();
      index--;
    }
    // An epoch before the leader's first one may have been deleted with its records.
    boolean mayHaveEpoch = index < 0 || epochs.get(index).epoch() == fetch.lastFetchedEpoch();
    return mayHaveEpoch && fetch.fetchOffset() <= epochEnd;
  }

  /** Checks the offset up to which a consumer is about to be served. */
  static void checkConsumerRead(long limit, long highWatermark) {
    ONLY_COMMITTED_RECORDS_ARE_READ.check(
        limit <= highWatermark,
        "a consumer reads up to offset %s, high watermark %s",
        limit,
        highWatermark);
  }
}
