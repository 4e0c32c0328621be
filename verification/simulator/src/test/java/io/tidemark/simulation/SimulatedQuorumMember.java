package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTERS_ARE_ISOLATED;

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
import io.tidemark.internal.metadata.TwoFeatureLevels;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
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
  private final CoreTimer timer;
  private final PendingRequests pending = new PendingRequests();
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean stopped;

  /** Runs the backups while this member is the active controller, and is otherwise null. */
  private SimulatedBackupRunner backups;

  /**
   * Checks the senders of messages outside the quorum protocol. It is null until the log is
   * recovered.
   */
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
    this.core = new QuorumCore(member, sim.topology.quorum());
    StaleDirectoryCheck check =
        new StaleDirectoryCheck(node.directory(), () -> node.generation, core::log, () -> image);
    var controller =
        new ControllerCore(sim.topology.controller(), node.build, TwoFeatureLevels.TABLE);
    var network = new QuorumNetwork(this, node, sim);
    this.replica =
        new InstrumentedCore(
            new ControllerReplicaComponents(
                member, core, controller, check, pending, this, network, this));
    this.timer = new CoreTimer(node, "quorum", replica::handleTimer);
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
          handle(new QuorumInput.LogRecovered(found));
        });
  }

  QuorumCore core() {
    return core;
  }

  public MetadataImage image() {
    return image;
  }

  public boolean isActive() {
    return replica.isActive();
  }

  boolean isAlive() {
    return node.quorum() == this && !stopped;
  }

  public QuorumMessageFilter messageFilter() {
    return replica.messageFilter();
  }

  void handle(QuorumInput input) {
    replica.handleQuorumInput(input);
  }

  /**
   * Handles a request to the controller, even if this member is not active. Changes of the voters
   * are rejected shortly after a disk was lost.
   */
  void handleRequest(ControllerRequest request, Consumer<Object> requester) {
    Consumer<Object> onResponse = requester.andThen(sim.coverageRecorder::countResponse);
    boolean changes =
        request.content() instanceof ControllerRequest.AddVoter
            || request.content() instanceof ControllerRequest.RemoveVoter;
    if (changes && !sim.faults.voters().mayChangeVoters()) {
      onResponse.accept(
          new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, "a disk was lost"));
    } else {
      replica.handleRequest(request, onResponse::accept);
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
    timer.set(deadline);
  }

  @Override
  public void persist(LogEvent event) {
    node.persist(
        node.metadata(),
        event,
        state -> handle(new QuorumInput.LogPersisted(state)),
        () -> handle(new QuorumInput.LogFailed()));
  }

  @Override
  public void recoverLog() {
    node.recover(node.metadata());
    start();
  }

  @Override
  public void readAndRespond(ReplicaEffect.ReadAndRespond read) {
    ByteBuffer batches =
        node.metadata().read(read.fromOffset(), read.limitOffset(), read.maxBytes());
    pending.respond(read.token(), read.responseWith(batches));
  }

  @Override
  public ByteBuffer read(long from, long limit, int maxBytes) {
    SimulatedLog log = node.metadata();
    ByteBuffer batches = log.read(from, from < log.state().startOffset() ? from : limit, maxBytes);
    if (batches.hasRemaining() && sim.random.happens(0.9)) {
      return batches;
    }
    node.after(
        sim.random.below(2 * MS),
        Kind.DISK,
        "metadata",
        () -> replica.handleReadCompleted(batches));
    return null;
  }

  @Override
  public MetadataRecord decode(byte[] record) {
    return sim.metadata.decode(record);
  }

  @Override
  public void publishMetadata(MetadataChange change, boolean isSnapshot) {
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
  public void announceController(int leader, String address) {
    node.broker().controllerMoved(leader, address != null);
  }

  @Override
  public void setBackupsActive(boolean active) {
    if (backups != null) {
      backups.stop();
    }
    backups = active ? new SimulatedBackupRunner(this) : null;
  }

  @Override
  public void forwardToBackups(ControllerRequest task, Consumer<ControllerResponse> onResponse) {
    onResponse.accept(backups.handleRequest(task));
  }

  @Override
  public void report(boolean warning, String message) {
    sim.trace.note(message);
  }

  @Override
  public void reportFault(RuntimeException cause) {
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
  public void adoptGeneration(long generation) {
    node.generation = generation;
  }

  @Override
  public void renewDirectoryId(long generation, String reason) {
    node.renewDirectoryId(generation);
  }

  @Override
  public long rejectedGeneration() {
    return node.rejectedGeneration;
  }

  @Override
  public void rejectGeneration(long generation, String reason) {
    node.rejectedGeneration = generation;
  }

  @Override
  public void reportRejectedByVoters(String reason) {
    throw new InvariantViolation(CLUSTERS_ARE_ISOLATED, node + " gives up, because " + reason);
  }

  @Override
  public void reportDuplicateBrokerId(String reason) {
    reportRejectedByVoters(reason);
  }

  @Override
  public void publishIdentityCheck(ClusterIdentityCheck check) {
    identity = check;
  }

  /** The real core, with hooks for the invariant checks and for precisely timed faults. */
  private final class InstrumentedCore extends ControllerReplicaCore {

    InstrumentedCore(ControllerReplicaComponents parts) {
      super(parts, MetadataImage.EMPTY);
    }

    @Override
    public void handleQuorumInput(QuorumInput input) {
      if (input instanceof QuorumInput.SnapshotCreated) {
        // Drop or delay the snapshot, so that the log may have changed by the time it arrives.
        if (!sim.faults.voters().snapshotFails()) {
          node.after(
              1 + sim.random.below(20 * MS),
              Kind.LOCAL,
              "a snapshot",
              () -> super.handleQuorumInput(input));
        }
      } else if (isAlive()) {
        super.handleQuorumInput(input);
      }
    }

    @Override
    protected void executeQuorumEffects(List<QuorumEffect> effects) {
      for (QuorumEffect effect : effects) {
        sim.coverageRecorder.countQuorumEffect(effect);
        sim.invariants.checkQuorumEffect(SimulatedQuorumMember.this, effect);
        executeQuorumEffect(effect);
      }
      sim.invariants.checkQuorumStep(SimulatedQuorumMember.this);
      sim.faults.quorumStepped(SimulatedQuorumMember.this, effects);
    }

    @Override
    public void handleControllerInput(ControllerInput input) {
      if (input instanceof ControllerInput.Activated) {
        sim.coverage.count("controller-activated");
        super.handleControllerInput(input);
      } else if (isAlive()) {
        super.handleControllerInput(input);
      }
    }

    @Override
    protected void executeControllerEffect(ControllerEffect effect) {
      if (!(effect instanceof ControllerEffect.ChangeVoters)) {
        super.executeControllerEffect(effect);
      } else if (sim.faults.voters().mayChangeVoters()) {
        sim.coverage.count("voter-healed");
        super.executeControllerEffect(effect);
      }
    }
  }
}
