package io.tidemark.internal.controller.partition;

import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the best of the logs that the replicas of a partition without a leader have reported. As
 * in Raft, one log is further than another if its last leader epoch is higher, or if the epochs are
 * equal and it is longer. Of two logs with the same end, the one that starts later is further,
 * because the other may have lost a confirmed deletion.
 *
 * <p>The furthest log does not always have all committed records. Unlike a Raft leader, a partition
 * leader commits records of earlier epochs without writing one of its own. A replica that left the
 * ISR before that may end with an uncommitted record of a higher epoch (figure 8 of the Raft
 * paper). A clean election therefore starts from the replicas that the metadata records as
 * complete.
 *
 * @param logs the reports in the order of the replica assignment, which also breaks ties
 */
record LogComparison(PartitionState state, List<ReplicaLogEnd> logs) {
  private static final Comparator<ReplicaLogEnd> BY_EPOCH_AND_OFFSET =
      Comparator.comparingInt(ReplicaLogEnd::lastEpoch)
          .thenComparingLong(ReplicaLogEnd::endOffset)
          .thenComparingLong(ReplicaLogEnd::startOffset);

  /** Returns the winner of an unclean election, or empty if no replica has reported its log. */
  Optional<ReplicaLogEnd> furthest() {
    return furthestOf(logs.stream());
  }

  /**
   * Returns the winner of a clean election, or empty if no complete replica (a member of the ISR or
   * ELR) has reported its log. The winner is the furthest complete log, unless another log
   * continues it. Such a log may hold committed records that the complete replica's disk has lost.
   */
  Optional<ReplicaLogEnd> furthestComplete() {
    // A shortened log can be the furthest if it has led provisionally, so the other complete logs
    // are searched for a continuation too. They go first, because any other log may have diverged.
    return furthestOf(logs.stream().filter(this::isComplete))
        .map(best -> furthestContinuationOf(best, this::isComplete))
        .map(best -> furthestContinuationOf(best, log -> !mayResurrectRecords(log, best)));
  }

  /**
   * Returns whether at least two members of the ISR or ELR have reported their logs. The winner
   * then has all committed records even if one disk has lost some.
   */
  boolean hasTwoCompleteLogs() {
    return logs.stream().filter(this::isComplete).count() >= 2;
  }

  /**
   * Returns the winner of a clean election among the replicas that may lead, or empty if there is
   * none. If a follower-only replica has the best log, a replica with the same records wins
   * instead. Otherwise, that log is given up only if two other complete logs show that its extra
   * records were never committed.
   */
  Optional<ReplicaLogEnd> furthestComplete(IntPredicate mayLead) {
    Optional<ReplicaLogEnd> best = furthestComplete();
    if (best.isEmpty() || mayLead.test(best.get().brokerId())) {
      return best;
    }
    LogComparison leaders =
        new LogComparison(state, logs.stream().filter(it -> mayLead.test(it.brokerId())).toList());
    if (leaders.hasTwoCompleteLogs()) {
      return leaders.furthestComplete();
    }
    return leaders.logs().stream()
        .filter(log -> BY_EPOCH_AND_OFFSET.compare(log, best.get()) == 0)
        .findFirst();
  }

  private boolean isComplete(ReplicaLogEnd log) {
    return state.hasAllCommittedRecords(log.brokerId());
  }

  /**
   * Returns the furthest candidate log that has the given log's records and more, or the given log
   * if there is none.
   */
  private ReplicaLogEnd furthestContinuationOf(
      ReplicaLogEnd complete, Predicate<ReplicaLogEnd> isCandidate) {
    return furthestOf(logs.stream().filter(isCandidate).filter(log -> continues(log, complete)))
        .orElse(complete);
  }

  /**
   * Returns whether a log may have records that were deleted, or given up in an unclean election.
   */
  private boolean mayResurrectRecords(ReplicaLogEnd log, ReplicaLogEnd complete) {
    return log.startOffset() < complete.startOffset() || log.lastEpoch() < state.uncleanEpoch();
  }

  /** Returns whether a log has the records of the complete log, and further records after them. */
  private static boolean continues(ReplicaLogEnd log, ReplicaLogEnd complete) {
    if (log.endOffset() <= complete.endOffset()) {
      return false;
    }
    // If the logs do not overlap, the shorter one ends in deleted records, which were committed.
    if (Math.max(log.startOffset(), complete.startOffset()) >= complete.endOffset()) {
      return true;
    }
    // Two logs that have the same epoch at an offset are equal up to that offset.
    long lastOffset = complete.endOffset() - 1;
    int epoch = complete.epochAt(lastOffset);
    return epoch != ReplicaLogEnd.UNKNOWN_EPOCH && log.epochAt(lastOffset) == epoch;
  }

  private static Optional<ReplicaLogEnd> furthestOf(Stream<ReplicaLogEnd> candidates) {
    return candidates.reduce(
        (best, next) -> BY_EPOCH_AND_OFFSET.compare(next, best) > 0 ? next : best);
  }

  /** Returns the replicas that have not reported their logs. */
  List<Integer> missingReplicas() {
    return state.replicas().stream().filter(replica -> !hasReported(replica)).toList();
  }

  boolean hasReported(int replica) {
    return logs.stream().anyMatch(log -> log.brokerId() == replica);
  }

  /** Returns whether all reported logs end at the same offset. */
  boolean haveSameEnd() {
    return logs.stream().mapToLong(ReplicaLogEnd::endOffset).distinct().count() <= 1;
  }

  /** Describes the reports for the controller's log. */
  String describe() {
    String ends =
        logs.stream()
            .sorted(Comparator.comparingInt(ReplicaLogEnd::brokerId))
            .map(
                log ->
                    "%s=epoch %s offset %s"
                        .formatted(log.brokerId(), log.lastEpoch(), log.endOffset()))
            .collect(Collectors.joining(", "));
    return "Logs by broker: %s; no response from: %s; previously in sync or eligible: %s"
        .formatted(
            ends, missingReplicas(), state.replicas().stream().filter(this::wasComplete).toList());
  }

  private boolean wasComplete(int replica) {
    return state.hasAllCommittedRecords(replica) || state.lastKnownElr().contains(replica);
  }
}
