package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.FaultPlan;
import io.tidemark.simulation.plan.PlannedFault;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects a simulation's faults at the steps for which {@link FaultPlan} has planned them. Some
 * faults then wait here for the worst moment, for example to crash a leader right after it has
 * acknowledged a write.
 *
 * <p>{@link #heal} ends fault injection: it restores the network and disks and restarts crashed
 * nodes. From then on the simulation is called healed, and the cluster must recover by itself.
 */
public final class FaultScheduler {
  /** The topics that faults create begin with this. No workload uses them. */
  static final String UNUSED_TOPIC = "new";

  /** The first byte of a batch that its checksum covers. */
  private static final int COVERED_FROM = 21;

  private final Simulation sim;
  private final SeededRandom random;
  private final List<PlannedFault> plan;
  private final Simulation.FaultFilter filter;
  private final VoterFaultInjector voters;
  public final NodeLifecycleFaults operations;
  public final LostWritesFault lostWrites;
  private int next;
  private final PartitionFaults partitions;
  private boolean healed;
  private long healedAt;
  int createdTopics;
  private SeededRandom crashAfterAck;
  private SeededRandom crashAfterVote;
  private SeededRandom crashAfterCommit;
  private SeededRandom crashDuringLargeChange;
  private RaftFigure8Fault figure8Fault;
  private long misdirectUntil;
  private long damageUntil;
  private long continuesUntil;

  FaultScheduler(Simulation sim, SeededRandom random, Simulation.FaultFilter filter) {
    this.sim = sim;
    this.plan = FaultPlan.of(sim.mix, new SeededRandom(random.next()));
    this.random = random;
    this.filter = filter;
    this.voters = new VoterFaultInjector(sim);
    this.operations = new NodeLifecycleFaults(sim);
    this.lostWrites = new LostWritesFault(sim);
    this.partitions = new PartitionFaults(sim, this);
  }

  /** Returns whether fault injection has ended. The cluster may still be recovering. */
  boolean isHealed() {
    return healed;
  }

  PartitionFaults partitions() {
    return partitions;
  }

  long healedAt() {
    return healedAt;
  }

  /** Extends the phase of faults, so that a fault with several steps is not cut short. */
  void continueUntil(long nanos) {
    continuesUntil = Math.max(continuesUntil, nanos);
  }

  /** Returns whether a fault with several steps is still under way. */
  boolean isBusy() {
    return sim.now < Math.max(continuesUntil, partitions.compaction.busyUntil);
  }

  public List<PlannedFault> plan() {
    return plan;
  }

  /** Schedules the faults that are planned for this step or an earlier one. */
  void scheduleDueFaults(long step) {
    while (next < plan.size() && plan.get(next).step() <= step) {
      PlannedFault fault = plan.get(next++);
      if (filter.keeps(fault.index())) {
        sim.scheduler.add(sim.now, Kind.FAULT, 0, fault, () -> inject(fault));
      }
    }
  }

  private void inject(PlannedFault fault) {
    if (healed) {
      return;
    }
    SeededRandom salt = new SeededRandom(fault.salt());
    if (new FaultInjector(sim, this, salt).inject(fault.kind())) {
      sim.coverage.count(fault.kind().counter());
    }
  }

  void armAfterAck(SeededRandom salt) {
    crashAfterAck = salt;
  }

  void armAfterVote(SeededRandom salt) {
    crashAfterVote = salt;
  }

  void armAfterCommit(SeededRandom salt) {
    crashAfterCommit = salt;
  }

  void armDuringLargeChange(SeededRandom salt) {
    crashDuringLargeChange = salt;
  }

  /**
   * Starts a {@link RaftFigure8Fault}, and returns false if the quorum is not in a suitable state.
   */
  boolean startFigure8Fault(SeededRandom salt) {
    figure8Fault = new RaftFigure8Fault(sim, this, salt);
    return figure8Fault.begin();
  }

  void misdirect(long nanos) {
    misdirectUntil = sim.now + nanos;
  }

  void damage(long nanos) {
    damageUntil = sim.now + nanos;
  }

  VoterFaultInjector voters() {
    return voters;
  }

  ClusterTopology.TopicSpec newTopic(SeededRandom salt) {
    int replicas = 1 + salt.below(3);
    return ClusterTopology.TopicSpec.keepingAll(
        UNUSED_TOPIC + createdTopics++,
        /* partitions= */ 1,
        replicas,
        /* minInsync= */ 1 + salt.below(replicas));
  }

  /**
   * Crashes the node, with a power loss if requested. Each other node may or may not notice
   * promptly. Does nothing after fault injection has ended.
   */
  void crash(SimulatedNode node, boolean losesPower, SeededRandom salt) {
    if (healed || !node.isUp()) {
      return;
    }
    java.util.UUID incarnation = node.broker().core().incarnation();
    if (losesPower) {
      node.losePower();
    } else {
      node.crash();
    }
    for (SimulatedNode other : sim.nodes()) {
      if (other.isUp() && salt.happens(0.6)) {
        other.after(
            1 + salt.below(20 * MS),
            Kind.LOCAL,
            node + " is gone",
            () -> reportDeath(other, node, incarnation));
      }
    }
  }

  /**
   * Isolates a leader and reports it as dead, so that it is replaced while clients still reach it.
   */
  void depose(SimulatedNode leader, long nanos) {
    sim.network.isolate(leader.id, nanos);
    for (SimulatedNode other : sim.nodes()) {
      if (other != leader && other.isUp()) {
        reportDeath(other, leader, leader.broker().core().incarnation());
      }
    }
  }

  /**
   * Makes one node believe that this incarnation of another node has died, which need not be true.
   */
  void reportDeath(SimulatedNode observer, SimulatedNode gone, java.util.UUID incarnation) {
    observer.broker().peerDied(gone.id, incarnation);
    observer.quorum().handle(new QuorumInput.VoterSuspected(gone.id));
  }

  void restartAfter(SimulatedNode node, long nanos) {
    sim.scheduler.add(
        sim.now + nanos,
        Kind.FAULT,
        node.id,
        "the process starts",
        () -> {
          if (!node.isUp()) {
            node.start();
          }
        });
  }

  /** Stops a node that has finished shutting down, and restarts it later. */
  void stopAndRestartLater(SimulatedNode node) {
    sim.coverage.count("broker-left");
    node.crash();
    restartAfter(node, 50 * MS + random.below(800 * MS));
  }

  /**
   * Crashes the leader that has just acknowledged a write with {@code acks=all}, if a fault is
   * waiting for that moment.
   */
  void handleWriteAcknowledged(SimulatedReplica leader) {
    SeededRandom salt = crashAfterAck;
    if (salt != null && !healed) {
      crashAfterAck = null;
      sim.coverage.count("crashed-after-ack");
      crashSoon(leader.node, salt, salt.happens(0.5), 600 * MS);
    }
  }

  void quorumStepped(SimulatedQuorumMember member, List<QuorumEffect> effects) {
    if (healed) {
      return;
    }
    if (figure8Fault != null) {
      figure8Fault.observeStep(member, effects);
    }
    for (QuorumEffect effect : effects) {
      boolean voted =
          effect instanceof QuorumEffect.RespondToVote vote
              && vote.response().granted()
              && !vote.response().preVote();
      if (crashAfterVote != null && voted) {
        SeededRandom salt = crashAfterVote;
        crashAfterVote = null;
        sim.coverage.count("crashed-after-vote");
        crashSoon(member.node, salt, salt.happens(0.5), 15 * MS);
      }
      if (crashAfterCommit != null
          && effect instanceof QuorumEffect.HighWatermarkMoved
          && member.core().leaderId() == member.node.id) {
        SeededRandom salt = crashAfterCommit;
        crashAfterCommit = null;
        sim.coverage.count("crashed-after-commit");
        crashSoon(member.node, salt, true, 400 * MS);
      }
      if (crashDuringLargeChange != null
          && effect instanceof QuorumEffect.HighWatermarkMoved
          && member.isActive()
          && sim.invariants.isInLargeChange()) {
        SeededRandom salt = crashDuringLargeChange;
        crashDuringLargeChange = null;
        sim.coverage.count("crashed-during-large-change");
        crashSoon(member.node, salt, salt.happens(0.5), 400 * MS);
      }
    }
  }

  private void crashSoon(SimulatedNode node, SeededRandom salt, boolean losesPower, long downFor) {
    long down = 1 + salt.below(downFor);
    node.after(
        1 + salt.below(salt.happens(0.5) ? MS / 20 : 2 * MS),
        Kind.FAULT,
        "crash",
        () -> {
          crash(node, losesPower, salt);
          restartAfter(node, down);
        });
  }

  /**
   * Returns the replica that receives a message, which during a fault can be another partition's.
   */
  SimulatedReplica maybeMisdirect(SimulatedBroker broker, PartitionId partition) {
    if (misdirectUntil > sim.now && random.happens(0.4)) {
      for (SimulatedReplica other : broker.replicas()) {
        if (!other.partition.equals(partition)) {
          sim.coverage.count("message-misdirected");
          return other;
        }
      }
    }
    return broker.replica(partition);
  }

  /** Returns the message as it arrives, which during a fault can be with corrupt records. */
  Object maybeCorrupt(Object message) {
    if (damageUntil <= sim.now || !random.happens(0.3)) {
      return message;
    }
    if (message instanceof FetchResponse response && response.records().hasRemaining()) {
      sim.coverage.count("message-damaged");
      return response.withRecords(corrupt(response.records(), random));
    }
    if (message instanceof ProduceRequest request) {
      sim.coverage.count("message-damaged");
      return new ProduceRequest(
          request.partition(), request.acks(), corrupt(request.batches(), random));
    }
    return message;
  }

  /**
   * Flips bits in the part of the batches that their checksums cover. The transport protects the
   * rest.
   */
  static ByteBuffer corrupt(ByteBuffer batches, SeededRandom random) {
    ByteBuffer copy = ByteBuffer.allocate(batches.remaining()).put(batches.duplicate()).flip();
    int start = 0;
    for (RecordBatch batch : RecordBatches.parse(copy)) {
      if (start > 0 && random.happens(0.5)) {
        break;
      }
      int at = start + COVERED_FROM + random.below(batch.sizeInBytes() - COVERED_FROM);
      copy.put(at, (byte) (copy.get(at) ^ 1 << random.below(8)));
      start += batch.sizeInBytes();
    }
    return copy;
  }

  /**
   * Sends the registration of a process that claims this broker's ID with another data directory.
   */
  void impersonate(int broker) {
    int to = sim.node(1 + random.below(sim.topology.nodes())).id;
    RegisterBroker request =
        BrokerFixtures.registration(
            broker,
            /* incarnation= */ random.uuid(),
            /* directoryId= */ random.uuid(),
            /* clusterId= */ null,
            ClusterTopology.address(broker),
            /* livenessPort= */ 0,
            /* rack= */ "",
            /* maxMessageBytes= */ 1 << 20,
            /* clean= */ false,
            /* lost= */ List.of());
    SimulatedNode node = sim.node(to);
    if (node.quorum() != null && node.quorum().isActive()) {
      sim.network.send(
          CLIENT_ENDPOINT,
          to,
          request,
          () -> {
            if (node.quorum() != null && node.quorum().isActive()) {
              node.quorum()
                  .handleRequest(
                      BrokerFixtures.withRestoreOrder(
                          sim.restoreOrder(), BrokerFixtures.withBuild(node.build, request)),
                      response -> {});
            }
          });
    }
  }

  public void heal() {
    healed = true;
    healedAt = sim.now;
    sim.network.heal();
    misdirectUntil = 0;
    damageUntil = 0;
    for (SimulatedNode node : new ArrayList<>(sim.nodes())) {
      node.pausedUntil = 0;
      node.slowUntil = 0;
      node.slowDiskUntil = 0;
      node.diskFullUntil = 0;
      node.diskHangsUntil = 0;
      node.compactorHangsUntil = 0;
      node.setClock(0, 1);
      node.hasJoined = true;
      if (!node.isUp()) {
        node.start();
      }
    }
  }
}
