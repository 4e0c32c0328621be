package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.COMMITTED_ON_ALL_IN_SYNC_REPLICAS;
import static io.tidemark.simulation.engine.ClusterInvariant.ELECTABLE_REPLICAS_ARE_COMPLETE;
import static io.tidemark.simulation.engine.ClusterInvariant.HIGH_WATERMARK_IS_VALID;
import static io.tidemark.simulation.engine.ClusterInvariant.ISR_IS_WELL_FORMED;
import static io.tidemark.simulation.engine.ClusterInvariant.LAST_RUNNING_COPY_IS_KEPT;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_EPOCHS_MATCH_BATCHES;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_IS_COMPLETE;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_WAITS_FOR_CONTROLLERS_ISR;
import static io.tidemark.simulation.engine.ClusterInvariant.LOGS_MATCH;
import static io.tidemark.simulation.engine.ClusterInvariant.ONE_LEADER_PER_EPOCH;

import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.partition.leader.SimReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.ClusterInvariant;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.SimulatedBatch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the replication of one simulated partition after each step of a replica and each decision
 * of the controller. For example, each epoch has one leader, a leader's high watermark never
 * decreases, and every in-sync replica has all committed records, which a {@link LogOracle}
 * remembers.
 *
 * <p>An unclean election is allowed to lose records, so the new leader's log then becomes the
 * reference. Other replicas' logs are compared with it once they have followed the new leader.
 */
final class PartitionChecker {
  private final Simulation sim;
  private final PartitionId id;
  private final LogOracle oracle = new LogOracle();
  private final Map<Integer, SimulatedReplica> leaders = new HashMap<>();
  private PartitionState state;

  /** The epoch of the last unclean election, 0 when there was none. */
  private int lastUncleanEpoch;

  /** Whether the leader of that election has not begun yet. */
  private boolean undecided;

  private boolean uncleanBeforeRestore;
  private boolean isUncleanElectionRequested;

  /** The nodes that have stopped with all committed records since the state last changed. */
  private final Set<Integer> stoppedComplete = new HashSet<>();

  PartitionChecker(Simulation sim, PartitionId id) {
    this.sim = sim;
    this.id = id;
  }

  LogOracle oracle() {
    return oracle;
  }

  /**
   * Returns the partition's state in the committed metadata, or null until its creation is
   * committed, and after its deletion.
   */
  PartitionState state() {
    return state;
  }

  /** Notes that the partition's topic was deleted, so that no replica has to keep its records. */
  void markDeleted() {
    state = null;
  }

  /** Returns whether an unclean election may legitimately have lost committed records. */
  boolean wasUnclean() {
    return lastUncleanEpoch > 0 || uncleanBeforeRestore;
  }

  /** Notes an operator's request for an unclean election, which may arrive at any later time. */
  void allowUncleanElection() {
    isUncleanElectionRequested = true;
  }

  void restore(List<SimulatedBatch> batches, long start, long end, boolean unclean) {
    oracle.restore(batches, start, end);
    uncleanBeforeRestore = unclean;
  }

  /**
   * Returns whether the responses from this leader epoch must still be true, because no unclean
   * election has replaced the log since.
   */
  boolean isHistoryIntactSince(int leaderEpoch) {
    return !undecided && leaderEpoch >= lastUncleanEpoch;
  }

  /**
   * Returns whether the replica's log can be compared with the committed records. After an unclean
   * election, it first has to contain the new leader's epoch.
   */
  boolean hasCurrentHistory(SimulatedReplica replica) {
    return isHistoryIntactSince(replica.core().leaderEpoch())
        && (lastUncleanEpoch == 0 || replica.log.state().lastEpoch() >= lastUncleanEpoch);
  }

  /**
   * Records that a leader deletes the records below an offset, so that no replica needs them any
   * more. If an unclean election has replaced that leader without its knowledge, only the records
   * that it shares with the new leader count.
   */
  void recordDeletion(SimulatedReplica leader, long before) {
    oracle.recordDeletionBelow(
        hasCurrentHistory(leader) ? before : Math.min(before, leader.log.verifiedOffset));
  }

  void checkStep(SimulatedReplica replica) {
    ReplicaCore core = replica.core();
    if (core.log() == null) {
      return;
    }
    SimulatedReplica.Seen seen = replica.seen;
    LogState log = replica.log.state();
    long highWatermark = core.highWatermark();
    boolean leads = core.isLeader();
    int epoch = core.leaderEpoch();
    boolean led = seen.leads && seen.leaderEpoch == epoch;
    boolean logChanged = log.sequenceNr() != seen.logSequence;
    if (logChanged || highWatermark != seen.highWatermark || leads != led) {
      sim.trace.mix(log.endOffset() << 32 ^ highWatermark << 8 ^ epoch);
      if (logChanged) {
        checkChangedLog(replica, log);
      }
      if (leads && !led) {
        checkNewLeader(replica, epoch);
      } else if (leads && highWatermark < seen.highWatermark) {
        throw new InvariantViolation(
            HIGH_WATERMARK_IS_VALID,
            "%s leads epoch %s, and its high watermark went back from %s to %s"
                .formatted(replica.node, epoch, seen.highWatermark, highWatermark));
      }
      checkHighWatermarkWithinLog(replica, core);
      if (!undecided) {
        checkNothingIsLost(replica, highWatermark, leads);
      }
    }
    if (leads) {
      checkMaximalIsr(replica);
    }
    seen.leads = leads;
    seen.leaderEpoch = epoch;
    seen.highWatermark = highWatermark;
    seen.logSequence = log.sequenceNr();
  }

  private void checkChangedLog(SimulatedReplica replica, LogState log) {
    oracle.checkLogMatching(replica.log, replica.node);
    List<LeaderEpochs.Entry> epochs = log.epochs().entries();
    for (int i = 0; i < epochs.size(); i++) {
      LeaderEpochs.Entry entry = epochs.get(i);
      boolean inLog =
          log.startOffset() <= entry.startOffset() && entry.startOffset() <= log.endOffset();
      boolean increasing =
          i == 0
              || (epochs.get(i - 1).epoch() < entry.epoch()
                  && epochs.get(i - 1).startOffset() < entry.startOffset());
      if (!inLog || !increasing) {
        throw new InvariantViolation(
            LEADER_EPOCHS_MATCH_BATCHES, "%s has epochs %s".formatted(replica.node, replica.log));
      }
    }
  }

  private void checkNewLeader(SimulatedReplica replica, int epoch) {
    SimulatedReplica other = leaders.putIfAbsent(epoch, replica);
    if (other != null && other != replica) {
      throw new InvariantViolation(
          ONE_LEADER_PER_EPOCH,
          "%s leads epoch %s, which %s led%s"
              .formatted(
                  replica.node,
                  epoch,
                  other.node,
                  other.node == replica.node ? " before its restart" : ""));
    }
    if (!wasUnclean() && !sim.faults.lostWrites.hasShortened(replica.node, id)) {
      oracle.checkKnowsDeletedBatches(replica.log.state(), replica.node);
    }
    if (undecided && epoch >= lastUncleanEpoch) {
      undecided = false;
      long common = oracle.restart(replica.log);
      for (SimulatedNode node : sim.nodes()) {
        SimulatedLog log = node.log(id);
        if (log != null) {
          log.verifiedOffset = Math.min(log.verifiedOffset, common);
        }
      }
    }
  }

  private void checkHighWatermarkWithinLog(SimulatedReplica replica, ReplicaCore core) {
    long hw = core.highWatermark();
    if (hw < core.log().startOffset() || hw > core.log().endOffset()) {
      throw new InvariantViolation(
          HIGH_WATERMARK_IS_VALID,
          "%s has high watermark %s and a log of [%s, %s)"
              .formatted(replica.node, hw, core.log().startOffset(), core.log().endOffset()));
    }
  }

  private void checkNothingIsLost(SimulatedReplica replica, long highWatermark, boolean leads) {
    if (hasCurrentHistory(replica)) {
      if (leads && highWatermark > oracle.end()) {
        oracle.commit(replica.log, highWatermark);
        checkElectableReplicasAreComplete(COMMITTED_ON_ALL_IN_SYNC_REPLICAS);
      } else {
        oracle.verify(replica.log, highWatermark, LOGS_MATCH, replica.node);
      }
    }
    if (state == null) {
      return;
    }
    int node = replica.node.id;
    if (leads && state.leader() == node && replica.core().leaderEpoch() == state.leaderEpoch()) {
      checkComplete(replica.node, LEADER_IS_COMPLETE);
    } else if (state.isr().contains(node) || state.elr().contains(node)) {
      checkComplete(replica.node, ELECTABLE_REPLICAS_ARE_COMPLETE);
    }
  }

  private void checkElectableReplicasAreComplete(ClusterInvariant invariant) {
    if (state != null && !undecided) {
      state.isr().forEach(member -> checkComplete(sim.node(member), invariant));
      state.elr().forEach(member -> checkComplete(sim.node(member), invariant));
    }
  }

  private void checkComplete(SimulatedNode node, ClusterInvariant invariant) {
    boolean isKnownToLack =
        node.hasUnreportedLoss()
            || node.removed().contains(id)
            || sim.faults.lostWrites.hasShortened(node, id);
    if (!isKnownToLack) {
      verifyCommittedRecords(node, invariant);
    }
  }

  boolean hasCommittedRecords(SimulatedNode node) {
    try {
      verifyCommittedRecords(node, LEADER_IS_COMPLETE);
      return true;
    } catch (InvariantViolation missing) {
      return false;
    }
  }

  private void verifyCommittedRecords(SimulatedNode node, ClusterInvariant invariant) {
    SimulatedLog log = node.log(id);
    long end = log == null ? 0 : log.state().endOffset();
    if (end < oracle.end()) {
      throw new InvariantViolation(
          invariant,
          "%s ends at %s, but all up to %s is committed, and it is counted on: %s"
              .formatted(node, end, oracle.end(), state));
    }
    if (log != null) {
      if (log.state().startOffset() > oracle.deletedTo()) {
        throw new InvariantViolation(
            invariant,
            "%s has a log that starts at %s, but only what is before %s was deleted, and it is counted on: %s"
                .formatted(node, log.state().startOffset(), oracle.deletedTo(), state));
      }
      oracle.verify(log, oracle.end(), invariant, node);
    }
  }

  private void checkMaximalIsr(SimulatedReplica replica) {
    ReplicaCore core = replica.core();
    if (state == null
        || state.leader() != replica.node.id
        || state.leaderEpoch() != core.leaderEpoch()
        || state.isr().size() < minInsync()) {
      return;
    }
    for (int member : state.isr()) {
      if (!SimReplica.isInMaximalIsr(core, member)) {
        throw new InvariantViolation(
            LEADER_WAITS_FOR_CONTROLLERS_ISR,
            "%s leads and does not wait for %s: %s".formatted(replica.node, member, state));
      }
    }
    if (!SimReplica.isIsrPending(core)
        && SimReplica.partitionEpoch(core) == state.partitionEpoch()) {
      for (int id : state.replicas()) {
        if (SimReplica.isInMaximalIsr(core, id) && !state.isr().contains(id)) {
          throw new InvariantViolation(
              LEADER_WAITS_FOR_CONTROLLERS_ISR,
              "%s leads and waits for %s: %s".formatted(replica.node, id, state));
        }
      }
    }
  }

  private int minInsync() {
    return sim.invariants
        .image()
        .topicsById()
        .get(id.topicId())
        .config()
        .minIsr(state.replicationFactor());
  }

  void recordProcessExit(SimulatedNode node) {
    if (state != null && !state.removing().isEmpty() && hasCommittedRecords(node)) {
      stoppedComplete.add(node.id);
    }
  }

  /**
   * Checks that a change removes a replica with all committed records only if another such replica
   * is running. It looks at the processes and disks, and not at the metadata. Any node can crash
   * while the controller decides, so it is enough that the other replica has run since the previous
   * change, if that change already announced the removal.
   */
  void checkRemovedReplicas(PartitionState before, PartitionState after) {
    if (before == null || undecided || oracle.end() == oracle.deletedTo()) {
      return;
    }
    for (int removed : before.replicas()) {
      if (after.replicas().contains(removed) || !hasCommittedRecords(sim.node(removed))) {
        continue;
      }
      boolean wasAnnounced = before.removing().contains(removed);
      boolean hasRunningCopy =
          after.replicas().stream()
              .map(sim::node)
              .anyMatch(
                  node ->
                      (node.isUp() && hasCommittedRecords(node))
                          || (wasAnnounced && stoppedComplete.contains(node.id)));
      if (!hasRunningCopy) {
        throw new InvariantViolation(
            LAST_RUNNING_COPY_IS_KEPT,
            "node %s loses its replica, but no other running replica has all committed records: %s becomes %s"
                .formatted(removed, before, after));
      }
    }
  }

  /** Checks a change of the partition's state that the controller has committed. */
  void checkStateChange(PartitionState before, PartitionState after) {
    state = after;
    stoppedComplete.clear();
    if (before != null) {
      checkEpochsIncrease(before, after);
      classifyChange(before, after);
      sim.faults.lostWrites.partitionChanged(id, before, after);
    }
    checkWellFormed();
    checkElectableReplicasAreComplete(ELECTABLE_REPLICAS_ARE_COMPLETE);
    SimulatedNode leader = after.leader() < 0 ? null : sim.node(after.leader());
    SimulatedReplica replica =
        leader == null || leader.broker() == null ? null : leader.broker().replica(id);
    if (replica != null && !replica.isStopped() && replica.core().isLeader()) {
      checkMaximalIsr(replica);
    }
  }

  private void checkEpochsIncrease(PartitionState before, PartitionState after) {
    boolean grows =
        after.partitionEpoch() > before.partitionEpoch()
            && after.leaderEpoch() >= before.leaderEpoch()
            && (after.leader() == before.leader() || after.leaderEpoch() > before.leaderEpoch());
    if (!grows) {
      throw new InvariantViolation(
          ONE_LEADER_PER_EPOCH, "epochs do not grow from %s to %s".formatted(before, after));
    }
  }

  private void classifyChange(PartitionState before, PartitionState after) {
    if (after.uncleanEpoch() != before.uncleanEpoch()
        && after.leader() != PartitionState.NO_LEADER) {
      lastUncleanEpoch = after.leaderEpoch();
      undecided = true;
      sim.coverage.count("election-unclean");
      if (!PartitionLeaderElection.awaitsRecovery(before)) {
        checkUncleanElection(before);
      }
    } else if (after.leader() != before.leader()) {
      if (after.leader() == PartitionState.NO_LEADER) {
        sim.coverage.count("election-offline");
      } else if (!before.elr().isEmpty() && !before.hasAllCommittedRecords(after.leader())) {
        sim.coverage.count("election-of-longer-log");
      } else {
        sim.coverage.count(
            before.isr().contains(after.leader()) ? "election-from-isr" : "election-from-elr");
      }
    }
    if (after.isr().size() > before.isr().size()) {
      sim.coverage.count("isr-expanded");
    } else if (after.isr().size() < before.isr().size()) {
      sim.coverage.count("isr-shrunk");
    }
  }

  /** Checks that the settings allow a loss, and lets the topic's workloads begin a new history. */
  private void checkUncleanElection(PartitionState before) {
    TopicImage topic = sim.invariants.image().topicsById().get(id.topicId());
    if (!topic.config().uncleanLeaderElection() && !isUncleanElectionRequested) {
      if (sim.topology.eachCommit()
          || before.replicas().stream().anyMatch(before::hasAllCommittedRecords)) {
        throw new InvariantViolation(
            LEADER_IS_COMPLETE, "nothing allows an unclean election after " + before);
      }
      sim.coverage.count("election-after-unflushed-outage");
    }
    sim.workloads.forEach(workload -> workload.recordsMayBeLost(topic.name()::equals));
  }

  void checkWellFormed() {
    MetadataImage image = sim.invariants.image();
    PartitionState now = image.partition(id);
    Set<Integer> both = new HashSet<>(now.isr());
    both.addAll(now.elr());
    boolean isWellFormed =
        both.size() == now.isr().size() + now.elr().size()
            && now.replicas().containsAll(both)
            && (now.leader() == PartitionState.NO_LEADER || now.isr().contains(now.leader()));
    for (int member : now.isr()) {
      isWellFormed &= image.brokers().containsKey(member) && !now.offline().contains(member);
    }
    int minInsync = image.topicsById().get(id.topicId()).config().minIsr(now.replicationFactor());
    isWellFormed &= now.isr().size() < minInsync || now.elr().isEmpty();
    if (!isWellFormed) {
      throw new InvariantViolation(ISR_IS_WELL_FORMED, "ill-formed: " + now);
    }
  }

  /** Compares the whole log of every in-sync replica with the committed records. */
  void checkAfterRecovery() {
    if (undecided || state == null || state.leader() == PartitionState.NO_LEADER) {
      return;
    }
    for (int member : state.isr()) {
      SimulatedLog log = sim.node(member).log(id);
      log.verifiedOffset = 0;
      oracle.verify(log, oracle.end(), LEADER_IS_COMPLETE, sim.node(member));
    }
  }

  /**
   * Returns whether the partition still waits for the leader whose log becomes the reference after
   * an unclean election or a forced recovery.
   */
  boolean isUndecided() {
    return undecided || state.uncleanEpoch() > state.leaderEpoch();
  }
}
