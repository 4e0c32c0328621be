package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects faults that target a single simulated partition and need precise timing. It can drop the
 * partition's fetches while the brokers otherwise stay healthy, provoke an unclean election by
 * crashing the last in-sync replica, replace a leader by a follower that it has only proposed for
 * the in-sync replicas, and deliver a leader's request to change the in-sync replicas a second time
 * after the controller has rejected it.
 */
final class PartitionFaults {
  static final int ALL_FOLLOWERS = -1;

  private final Simulation sim;
  private final FaultScheduler faults;
  private PartitionId stalled;
  private int stalledFollower;
  private long stalledUntil;
  private SeededRandom lateProposal;

  /** The partition whose leader is deposed when it proposes a second ISR member, or null. */
  private PartitionId deposedAtProposal;

  final CompactionFaults compaction;

  PartitionFaults(Simulation sim, FaultScheduler faults) {
    this.sim = sim;
    this.faults = faults;
    this.compaction = new CompactionFaults(sim, faults);
  }

  void stall(PartitionId partition, int follower, long nanos) {
    stalled = partition;
    stalledFollower = follower;
    stalledUntil = sim.now + nanos;
  }

  /** Returns whether a fault currently drops this follower's requests. */
  boolean isStalled(SimulatedReplica follower) {
    return sim.now < stalledUntil
        && !faults.isHealed()
        && follower.partition.equals(stalled)
        && (stalledFollower == ALL_FOLLOWERS || stalledFollower == follower.node.id);
  }

  /**
   * Provokes an unclean election. It stalls all followers, lets the leader continue alone and
   * delete old records, and then crashes the leader for longer than the election waits.
   */
  boolean crashLastInSyncReplica(SeededRandom salt) {
    MetadataImage image = sim.invariants.image();
    List<PartitionId> possible = uncleanElectionCandidates();
    if (possible.isEmpty()) {
      return false;
    }
    PartitionId id = salt.oneOf(possible);
    SimulatedNode leader = sim.node(image.partition(id).leader());
    if (!leader.isUp()) {
      return false;
    }
    long nanos = (2 * sim.topology.replication().lagTimeMaxMs() + 50) * MS;
    stall(id, ALL_FOLLOWERS, nanos + 50 * MS);
    if (sim.mix.has(SimulationFeature.UNCLEAN)) {
      // The next leader needs records of its own.
      compaction.busyUntil = sim.now + nanos + 2_000 * MS;
    }
    leader.after(nanos - 20 * MS, Kind.FAULT, "deletion", () -> sim.clients.deleteRecords(id));
    leader.after(
        nanos,
        Kind.FAULT,
        "crash",
        () -> {
          faults.crash(leader, /* losesPower= */ false, salt);
          faults.restartAfter(leader, 1_000 * MS + salt.below(900 * MS));
        });
    return true;
  }

  List<PartitionId> uncleanElectionCandidates() {
    MetadataImage image = sim.invariants.image();
    List<PartitionId> possible = new ArrayList<>();
    image.partitions().forEach((id, state) -> addIfUnclean(id, state, image, possible));
    return possible;
  }

  private static void addIfUnclean(
      PartitionId id, PartitionState state, MetadataImage image, List<PartitionId> possible) {
    TopicConfig config = image.topicsById().get(id.topicId()).config();
    if (config.uncleanLeaderElection() && canCommitWithoutItsFollowers(state, config)) {
      possible.add(id);
    }
  }

  private static boolean canCommitWithoutItsFollowers(PartitionState state, TopicConfig config) {
    return config.minIsr(state.replicationFactor()) == 1
        && state.replicas().size() > 1
        && state.leader() >= 0;
  }

  /**
   * Reports all followers of a partition as dead, so that its leader commits alone and soon
   * proposes one of them for the ISR again. The controller accepts that proposal and then elects
   * the follower, while the old leader learns of neither change and still serves its clients.
   */
  boolean deposeLeaderAtItsNextProposal(SeededRandom salt) {
    MetadataImage image = sim.invariants.image();
    List<PartitionId> possible = new ArrayList<>();
    image
        .partitions()
        .forEach(
            (id, state) -> {
              TopicConfig config = image.topicsById().get(id.topicId()).config();
              if (canCommitWithoutItsFollowers(state, config) && sim.node(state.leader()).isUp()) {
                possible.add(id);
              }
            });
    if (possible.isEmpty()) {
      return false;
    }
    deposedAtProposal = salt.oneOf(possible);
    PartitionState state = image.partition(deposedAtProposal);
    for (int replica : state.isr()) {
      SimulatedNode follower = sim.node(replica);
      if (replica != state.leader() && follower.isUp()) {
        faults.reportDeath(
            sim.node(state.leader()), follower, follower.broker().core().incarnation());
      }
    }
    return true;
  }

  /** Returns whether this fault delivers the proposal, and deposes its sender. */
  boolean maybeDeposeProposer(
      SimulatedNode controller, AlterPartition proposal, Runnable delivery) {
    if (!proposal.partition().equals(deposedAtProposal) || faults.isHealed()) {
      return false;
    }
    PartitionState state = sim.invariants.partition(proposal.partition()).state();
    boolean addsSecondMember =
        state != null && state.isr().size() == 1 && proposal.isr().size() == 2;
    if (!addsSecondMember || proposal.leaderId() == controller.id) {
      return false;
    }
    deposedAtProposal = null;
    sim.coverage.count("deposed-during-proposal");
    SimulatedNode leader = sim.node(proposal.leaderId());
    deliverAfter(controller, 0, delivery);
    leader.after(
        1,
        Kind.FAULT,
        "deposition",
        () -> {
          if (!faults.isHealed()) {
            faults.depose(leader, 1_000 * MS);
          }
        });
    return true;
  }

  void armLateProposal(SeededRandom salt) {
    lateProposal = salt;
  }

  /**
   * When a leader proposes adding a follower to the ISR, briefly reports that follower as dead. One
   * copy of the proposal arrives then, and another when the follower is eligible again.
   *
   * @return whether this fault delivers the proposal
   */
  boolean maybeDelayProposal(SimulatedNode controller, AlterPartition proposal, Runnable delivery) {
    PartitionState state = sim.invariants.partition(proposal.partition()).state();
    if (lateProposal == null || faults.isHealed() || state == null || !controller.isUp()) {
      return false;
    }
    int joiningReplica =
        proposal.isr().stream()
            .map(IsrMember::brokerId)
            .filter(id -> !state.isr().contains(id))
            .findFirst()
            .orElse(-1);
    if (joiningReplica < 0 || joiningReplica == controller.id || !sim.node(joiningReplica).isUp()) {
      return false;
    }
    SeededRandom salt = lateProposal;
    lateProposal = null;
    sim.coverage.count("proposal-late");
    long late = 450 * MS + salt.below(300 * MS);
    stall(proposal.partition(), joiningReplica, late + 50 * MS);
    faults.reportDeath(
        controller,
        sim.node(joiningReplica),
        sim.node(joiningReplica).broker().core().incarnation());
    deliverAfter(controller, 10 * MS + salt.below(10 * MS), delivery);
    deliverAfter(controller, late, delivery);
    return true;
  }

  private void deliverAfter(SimulatedNode controller, long delay, Runnable delivery) {
    sim.scheduler.add(sim.now + delay, Kind.DELIVERY, controller.id, "a late proposal", delivery);
  }
}
