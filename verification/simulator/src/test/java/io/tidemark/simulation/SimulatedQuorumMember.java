package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTERS_ARE_ISOLATED;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.member.ControllerPort;
import io.tidemark.internal.controller.member.ControllerReplicaComponents;
import io.tidemark.internal.controller.member.ControllerReplicaCore;
import io.tidemark.internal.controller.member.QuorumMemberDirectory;
import io.tidemark.internal.controller.member.QuorumMessageFilter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.replica.PendingRequests;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Runs a simulated node's member of the controller quorum, which is also the active controller
 * while it leads. It takes the place of the actor around the real {@link ControllerReplicaCore},
 * connects that core to the simulated disk, network and clock, and reports each step to the
 * invariant checks.
 */
public final class SimulatedQuorumMember implements ControllerPort, QuorumMemberDirectory {
  public final SimulatedNode node;
  final QuorumMember member;
  private final Simulation sim;
  private final QuorumCore core;
  final ControllerReplicaCore replica;
  private final CoreTimer alarm;
  private final PendingRequests pending = new PendingRequests();
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean stopped;

  /** Runs the backups while this member is the active controller, and is otherwise null. */
  private SimulatedBackupRunner backups;

  /** Checks the senders of messages outside the quorum protocol. It is null until the log is recovered. */
  ClusterIdentityCheck identity;

  /** The epoch and high watermark that {@link QuorumChecker} saw last. */
  int seenEpoch;

  long seenHighWatermark;

  SimulatedQuorumMember(SimulatedNode node) {
    this.node = node;
    this.sim = node.sim;
    this.member =
        new QuorumMember(
            node.id,
            node.directory(),
            node.address,
            sim.faults.operations.listedVoters(node),
            QuorumMember.Bootstrap.TOGETHER);
    this.core = new QuorumCore(member, sim.shape.quorum());
    StaleDirectoryCheck check =
        new StaleDirectoryCheck(node.directory(), () -> node.generation, core::log, () -> image);
    var controller = new ControllerCore(sim.shape.controller(), node.build);
    var network = new QuorumNetwork(this, node, sim);
    this.replica =
        new Watched(
            new ControllerReplicaComponents(
                member, core, controller, check, pending, this, network, this));
    this.alarm = new CoreTimer(node, "quorum", replica::timePassed);
  }

  void start() {
    LogState found = node.metadata().state();
    node.after(
        1 + sim.random.below(3 * MS),
        Kind.LOCAL,
        "recovered",
        () -> {
          // The epoch may go back here, because a vote whose write failed was never sent.
          seenEpoch = 0;
          give(new QuorumInput.LogRecovered(found));
        });
  }

  QuorumCore core() {
    return core;
  }

  public MetadataImage image() {
    return image;
  }

  boolean isActive() {
    return replica.isActive();
  }

  boolean isAlive() {
    return node.quorum() == this && !stopped;
  }

  public QuorumMessageFilter gate() {
    return replica.gate();
  }

  void give(QuorumInput input) {
    replica.give(input);
  }

  /** Handles a request to the controller, even if this member is not active. Changes of the voters are rejected shortly after a disk was lost. */
  void asked(ControllerRequest request, Consumer<Object> requester) {
    Consumer<Object> answer = requester.andThen(sim.covering::answer);
    boolean changes =
        request instanceof ControllerRequest.AddVoter
            || request instanceof ControllerRequest.RemoveVoter;
    if (changes && !sim.faults.voters().mayChangeVoters()) {
      answer.accept(new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, "a disk was lost"));
    } else {
      replica.requested(request, answer::accept);
    }
  }

  @Override
  public long now() {
    return node.clock();
  }

  @Override
  public long wallClockMs() {
    return sim.now / MS;
  }

  @Override
  public long random() {
    return sim.random.next();
  }

  @Override
  public void wakeAt(long deadline) {
    alarm.set(deadline);
  }

  @Override
  public void persist(LogEvent event) {
    node.persist(
        node.metadata(),
        event,
        state -> give(new QuorumInput.LogPersisted(state)),
        () -> give(new QuorumInput.LogFailed()));
  }

  @Override
  public void recoverLog() {
    node.recover(node.metadata());
    start();
  }

  @Override
  public void answer(ReplicaEffect.ReadAndAnswer read) {
    ByteBuffer batches = node.metadata().read(read.from(), read.limit(), read.maxBytes());
    pending.answer(read.token(), read.answerWith(batches));
  }

  @Override
  public ByteBuffer read(long from, long limit, int maxBytes) {
    SimulatedLog log = node.metadata();
    ByteBuffer batches = log.read(from, from < log.state().startOffset() ? from : limit, maxBytes);
    if (batches.hasRemaining() && sim.random.happens(0.9)) {
      return batches;
    }
    node.after(sim.random.below(2 * MS), Kind.DISK, "metadata", () -> replica.wasRead(batches));
    return null;
  }

  @Override
  public MetadataRecord decode(byte[] record) {
    return sim.metadata.decode(record);
  }

  @Override
  public void imageChanged(MetadataChange change, boolean isSnapshot) {
    stopped = stopped || !sim.upgrades.mayApply(node, change.after());
    if (isAlive()) {
      image = change.after();
      if (image.brokers().containsKey(node.id)) {
        node.cluster = image.clusterId();
      }
      node.broker().imageChanged(change);
    }
  }

  @Override
  public void controllerMoved(int leader, String address) {
    node.broker().controllerMoved(leader, address != null);
  }

  @Override
  public void runBackups(boolean active) {
    if (backups != null) {
      backups.stop();
    }
    backups = active ? new SimulatedBackupRunner(this) : null;
  }

  @Override
  public void askBackups(ControllerRequest task, Consumer<ControllerResponse> answer) {
    answer.accept(backups.asked(task));
  }

  @Override
  public void report(boolean warning, String message) {
    sim.trace.note(message);
  }

  @Override
  public void fault(RuntimeException cause) {
    throw cause;
  }

  @Override
  public void stop(String reason) {
    stopped = true;
  }

  @Override
  public UUID clusterId() {
    return node.cluster;
  }

  @Override
  public long generation() {
    return node.generation;
  }

  @Override
  public void adopt(long generation) {
    node.generation = generation;
  }

  @Override
  public void renew(long generation, String reason) {
    node.renew(generation);
  }

  @Override
  public long refusedGeneration() {
    return node.refusedGeneration;
  }

  @Override
  public void refuse(long generation, String reason) {
    node.refusedGeneration = generation;
  }

  @Override
  public void rejected(String reason) {
    throw new InvariantViolation(CLUSTERS_ARE_ISOLATED, node + " gives up, because " + reason);
  }

  @Override
  public void idIsTaken(String reason) {
    rejected(reason);
  }

  @Override
  public void identityChanged(ClusterIdentityCheck check) {
    identity = check;
  }

  /**
   * The real core, with hooks for the invariant checks and for precisely timed faults.
   */
  private final class Watched extends ControllerReplicaCore {
    

    Watched(ControllerReplicaComponents parts) {
      super(parts, MetadataImage.EMPTY);
    }

    @Override
    public void give(QuorumInput input) {
      if (input instanceof QuorumInput.SnapshotMade) {
        // Drop or delay the snapshot, so that the log may have changed by the time it arrives.
        if (!sim.faults.voters().snapshotFails()) {
          node.after(
              1 + sim.random.below(20 * MS), Kind.LOCAL, "a snapshot", () -> super.give(input));
        }
      } else if (isAlive()) {
        super.give(input);
      }
    }

    @Override
    protected void performAll(List<QuorumEffect> effects) {
      for (QuorumEffect effect : effects) {
        sim.covering.quorum(effect);
        sim.invariants.quorumEffect(SimulatedQuorumMember.this, effect);
        perform(effect);
      }
      sim.invariants.quorumStepped(SimulatedQuorumMember.this);
      sim.faults.quorumStepped(SimulatedQuorumMember.this, effects);
    }

    @Override
    public void control(ControllerInput input) {
      if (input instanceof ControllerInput.Activated) {
        sim.coverage.count("controller-activated");
        super.control(input);
      } else if (isAlive()) {
        super.control(input);
      }
    }

    @Override
    protected void carryOut(ControllerEffect effect) {
      if (!(effect instanceof ControllerEffect.ChangeVoters)) {
        super.carryOut(effect);
      } else if (sim.faults.voters().mayChangeVoters() ) {
        sim.coverage.count("voter-healed");
        super.carryOut(effect);
      }
    }
  }
}
