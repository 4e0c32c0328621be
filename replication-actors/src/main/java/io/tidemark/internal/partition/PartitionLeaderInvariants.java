package io.tidemark.internal.partition;

import static io.tidemark.internal.invariant.Invariant.COMMIT_NEEDS_EVERY_IN_SYNC_REPLICA;
import static io.tidemark.internal.invariant.Invariant.COMMIT_NEEDS_MIN_ISR;
import static io.tidemark.internal.invariant.Invariant.LEADER_WRITES_IN_ITS_OWN_EPOCH;
import static io.tidemark.internal.invariant.Invariant.NEW_ISR_MEMBER_HAS_COMMITTED_RECORDS;
import static io.tidemark.internal.invariant.Invariant.ONLY_COMMITTED_RECORDS_ARE_DELETED;
import static io.tidemark.internal.invariant.Invariant.ONLY_FOLLOWERS_TRUNCATE;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.leader.LeaderInvariants;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks a partition's leader during one leader epoch, above all that every replica which the
 * controller could elect has the committed records.
 *
 * <p>It does not ask the commit rule which replicas count. It takes the ISR from the metadata, and
 * the proposed members from the requests that the leader sends to the controller.
 */
final class PartitionLeaderInvariants {
  private final PartitionLeaderRole role;
  private final LeaderCore leader;
  private final long epochStart;

  /** The followers that the controller may add to the ISR until the partition epoch changes. */
  private final List<Integer> proposed = new ArrayList<>();

  private int partitionEpoch;
  private long previousHighWatermark;

  PartitionLeaderInvariants(PartitionLeaderRole role, LogState log) {
    this.role = role;
    this.leader = role.leader();
    this.epochStart = log.endOffset();
    this.previousHighWatermark = leader.highWatermark();
  }

  /**
   * Checks the leader's high watermark, and the writes and ISR proposals that it has just decided
   * on.
   */
  void checkStep(LogState log, List<ReplicaEffect> effects) {
    PartitionView view = role.inSyncReplicas().view();
    if (view.state().partitionEpoch() != partitionEpoch) {
      partitionEpoch = view.state().partitionEpoch();
      proposed.clear();
    }
    LeaderInvariants.checkHighWatermark(previousHighWatermark, leader.highWatermark(), log);
    LEADER_WRITES_IN_ITS_OWN_EPOCH.check(
        !leader.isStarted() || log.lastEpoch() == view.state().leaderEpoch(),
        "the log ends in epoch %s, leader epoch %s",
        log.lastEpoch(),
        view.state().leaderEpoch());
    for (int i = 0; i < effects.size(); i++) {
      if (effects.get(i) instanceof ReplicaEffect.Persist persist) {
        checkWrite(persist.event(), view.state());
      }
      if (effects.get(i) instanceof ReplicaEffect.ProposeIsr proposal) {
        proposal.request().isr().forEach(member -> checkProposed(member.brokerId(), view.state()));
      }
    }
    // Check only new commits. A follower whose disk has lost records may fall behind older ones.
    if (leader.highWatermark() > previousHighWatermark) {
      checkCommit(view);
    }
    previousHighWatermark = leader.highWatermark();
  }

  /**
   * Checks that the ISR has its minimum size, and that all current and proposed members have the
   * newly committed records.
   */
  private void checkCommit(PartitionView view) {
    List<Integer> isr = view.state().isr();
    int minIsr = Math.min(view.topic().minInsyncReplicas(), view.state().replicationFactor());
    COMMIT_NEEDS_MIN_ISR.check(
        isr.size() >= minIsr,
        "high watermark %s with %s in-sync replicas, minimum %s",
        leader.highWatermark(),
        isr.size(),
        minIsr);
    checkHaveCommittedRecords(isr);
    checkHaveCommittedRecords(proposed);
  }

  private void checkHaveCommittedRecords(List<Integer> replicas) {
    for (int i = 0; i < replicas.size(); i++) {
      int replica = replicas.get(i);
      long acknowledged = acknowledgedBy(replicas.get(i));
      COMMIT_NEEDS_EVERY_IN_SYNC_REPLICA.check(
          replica == leader.self() || acknowledged >= leader.highWatermark(),
          "high watermark %s, but broker %s has acknowledged offset %s",
          leader.highWatermark(),
          replica,
          acknowledged);
    }
  }

  /** Checks that a follower has all committed records when it is first proposed for the ISR. */
  private void checkProposed(int replica, PartitionState state) {
    if (state.isr().contains(replica) || proposed.contains(replica)) {
      return;
    }
    proposed.add(replica);
    // An earlier leader may have committed everything up to the start of this epoch.
    long required = Math.max(leader.highWatermark(), epochStart);
    NEW_ISR_MEMBER_HAS_COMMITTED_RECORDS.check(
        acknowledgedBy(replica) >= required,
        "broker %s has acknowledged offset %s, but needs %s",
        replica,
        acknowledgedBy(replica),
        required);
  }

  /** Checks that the leader neither truncates its log nor deletes uncommitted records. */
  private void checkWrite(LogEvent event, PartitionState state) {
    boolean truncates =
        event instanceof LogEvent.LogTruncated || event instanceof LogEvent.LogRestarted;
    ONLY_FOLLOWERS_TRUNCATE.check(!truncates, "the leader of %s writes %s", state, event);
    if (event instanceof LogEvent.LogStartAdvanced deletion) {
      ONLY_COMMITTED_RECORDS_ARE_DELETED.check(
          deletion.startOffset() <= leader.highWatermark(),
          "new log start offset %s, high watermark %s",
          deletion.startOffset(),
          leader.highWatermark());
    }
  }

  /**
   * Returns the offset that the follower has acknowledged. The ID is passed as an object, because
   * boxing a large broker ID again would allocate.
   */
  private long acknowledgedBy(Integer replica) {
    FollowerProgress progress = leader.followers().get(replica);
    return progress == null ? FollowerProgress.UNKNOWN : progress.endOffset();
  }
}
