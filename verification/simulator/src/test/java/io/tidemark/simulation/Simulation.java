package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;
import static io.tidemark.simulation.engine.ClusterInvariant.NO_UNEXPECTED_EXCEPTION;
import static io.tidemark.simulation.engine.ClusterInvariant.RESTORE_IS_CORRECT;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.SimMetadata;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.simulation.engine.ClusterInvariant;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.EventTrace;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Event;
import io.tidemark.simulation.plan.SimulationFeature;
import io.tidemark.simulation.plan.SimulationProfile;
import io.tidemark.simulation.plan.WorkloadAndFaultMix;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs a whole cluster and its clients on one thread in virtual time, to find bugs that need a rare
 * order of events. The nodes use Tidemark's real protocol logic with simulated disks, network and
 * clocks. Every random choice derives from one seed, so a failure can be replayed exactly.
 *
 * <p>{@link #run} first injects faults for some thousands of steps, each of which is one event,
 * such as a message's arrival. It then ends the faults, waits for the cluster to recover, and
 * requires every workload to succeed again. Invariants are checked throughout, and a violation is
 * thrown as {@link InvariantViolation}.
 */
public final class Simulation {
  public static final long US = 1_000;
  public static final long MS = 1_000_000;

  /** The virtual time that the cluster has to recover after the faults end. */
  static final long TIMEOUT = 60_000 * MS;

  /**
   * Limits how far the fault phase is extended, because compaction with tiny buffers takes
   * quadratic time in the length of the logs.
   */
  private static final int MAX_FAULT_STEPS = 10_000;

  public final WorkloadAndFaultMix mix;

  public final ClusterTopology topology;
  public final SeededRandom random;
  final VirtualTimeScheduler scheduler = new VirtualTimeScheduler();
  public final EventTrace trace;
  final CoverageCounters coverage;
  final CoverageRecorder coverageRecorder;
  public final SimulatedNetwork network;
  final SimMetadata metadata = new SimMetadata();
  public final InvariantChecker invariants;
  public final FaultScheduler faults;
  public final SimulatedClients clients;
  final RollingUpgradeWorkload upgrades;
  final SecondCluster second;

  /** The list of voters in every node's configuration. */
  public List<String> voterAddresses;

  final List<Workload> workloads = new ArrayList<>();
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final long seed;

  /** The virtual time in nanoseconds. */
  public long now;

  /**
   * How far the agreed time of day is shifted on all nodes, for example to make transactions time
   * out.
   */
  public long wallClockJumpMs;

  public final SimulatedWallClocks clocks = new SimulatedWallClocks(this);

  public final TransactionChecker transactions = new TransactionChecker(this);
  final EntityLeaseWorkload leases = new EntityLeaseWorkload(this);
  public final LinkFaults links = new LinkFaults(this);
  final CompactionChecker compaction = new CompactionChecker(this);
  final RetentionChecker retention = new RetentionChecker(this);
  final ArchiveChecker archive = new ArchiveChecker(this);
  public final BackupChecker backups = new BackupChecker(this);

  /** The backup from which this cluster starts, or null for a new cluster. */
  final RestoredCluster restored;

  private final Setup setup;
  public final MachineChecker machines = new MachineChecker(this);
  public final AccountChecker accounts = new AccountChecker(this);
  public final JournalChecker journal = new JournalChecker(this);

  /**
   * The inputs that determine a simulation completely.
   *
   * @param faults which of the planned faults happen
   * @param live receives a line of text for each step; may be null
   */
  public record Setup(
      long seed, SimulationProfile profile, FaultFilter faults, Consumer<String> live) {

    WorkloadAndFaultMix mix() {
      return profile.mix(new SeededRandom(SeededRandom.mix(seed ^ Long.MIN_VALUE)));
    }
  }

  /**
   * Selects planned faults by their index, so that a failed run can be repeated with fewer faults.
   */
  @FunctionalInterface
  public interface FaultFilter {
    FaultFilter ALL = index -> true;

    boolean keeps(int index);
  }

  public Simulation(Setup setup, CoverageCounters coverage) {
    this(setup, coverage, null);
  }

  private Simulation(Setup setup, CoverageCounters coverage, RestoredCluster restored) {
    SeededRandom seeds =
        new SeededRandom(
            restored == null ? SeededRandom.mix(setup.seed()) : restored.source().random.next());
    this.setup = setup;
    this.restored = restored;
    this.now = restored == null ? 0 : restored.source().now;
    this.seed = setup.seed();
    this.mix = setup.mix();
    this.coverage = coverage;
    ClusterTopology drawn = ClusterTopology.of(mix, new SeededRandom(seeds.next()));
    this.topology =
        restored == null ? drawn : drawn.withTopics(restored.source().topology.topics());
    this.random = new SeededRandom(seeds.next());
    this.voterAddresses = topology.voterAddresses();
    this.second =
        new SecondCluster(
            this, setup, restored == null && mix.has(SimulationFeature.SECOND_CLUSTER));
    this.trace = new EventTrace(setup.live());
    this.coverageRecorder = new CoverageRecorder(this);
    this.network = new SimulatedNetwork(this, new SeededRandom(seeds.next()), topology.nodes() + 1);
    this.invariants = new InvariantChecker(this);
    this.faults = new FaultScheduler(this, new SeededRandom(seeds.next()), setup.faults());
    for (int id = 1; id <= topology.nodes(); id++) {
      nodes.add(new SimulatedNode(id, this));
    }
    this.clients = new SimulatedClients(this, new SeededRandom(seeds.next()));
    this.upgrades = new RollingUpgradeWorkload(this, new SeededRandom(SeededRandom.mix(~seed)));
    add(SimulationFeature.UPGRADES, upgrades);
    add(SimulationFeature.OPERATIONS, faults.operations);
    add(SimulationFeature.LEASES, leases);
    add(SimulationFeature.RECORDS, new TopicWorkload(this));
    add(SimulationFeature.RECREATED_TOPIC, new RecreatedTopicWorkload(this));
    add(SimulationFeature.REPEATED_CHANGES, new RepeatedChangesWorkload(this));
    add(SimulationFeature.TRANSACTIONS, transactions);
    add(SimulationFeature.MACHINES, machines);
    add(SimulationFeature.LISTS, accounts);
    add(SimulationFeature.RELEASES, new MachineReleaseWorkload(this));
    add(SimulationFeature.JOURNAL, journal);
    if (mix.rewritesLogs()) {
      workloads.add(compaction);
    }
    add(SimulationFeature.ARCHIVE, archive);
    add(SimulationFeature.BACKUP, backups);
    workloads.add(retention);
  }

  /** Creates a simulation that a test drives itself. Its nodes have not started yet. */
  public static Simulation of(long seed, SimulationProfile profile) {
    return new Simulation(
        new Setup(seed, profile, FaultFilter.ALL, /* live= */ null), new CoverageCounters());
  }

  private void add(SimulationFeature feature, Workload workload) {
    if (mix.has(feature)) {
      workloads.add(workload);
    }
  }

  public List<SimulatedNode> nodes() {
    return nodes;
  }

  public SimulatedNode node(int id) {
    return nodes.get(id - 1);
  }

  /**
   * Returns the running replica that receives a message for this broker and partition, or null if
   * there is none.
   */
  SimulatedReplica replicaAt(int broker, PartitionId partition) {
    SimulatedBroker shell = node(broker).broker();
    if (shell == null) {
      return null;
    }
    SimulatedReplica replica = faults.maybeMisdirect(shell, partition);
    return replica == null || replica.isStopped() ? null : replica;
  }

  /** Sends a request over the network to a node's replica, and the response back. */
  public void sendToReplica(
      int from, int to, ReplicaRequest<?> request, Consumer<ReplicaResponse> onResponse) {
    network.send(
        from,
        to,
        request,
        () -> {
          SimulatedReplica replica = replicaAt(to, request.partition());
          if (replica != null) {
            replica.handleRequest(
                request,
                response -> {
                  transactions.checkResponse(replica, request, response);
                  network.send(to, from, response, () -> onResponse.accept(response));
                });
          } else if (node(to).isUp()) {

            ReplicaResponse rejection = ReplicaCore.rejectionWithoutReplica(request);
            network.send(to, from, rejection, () -> onResponse.accept(rejection));
          }
        });
  }

  /** Sends a client's request to a node's group coordinator, and the response back. */
  public void sendToGroupCoordinator(
      int to, GroupRequest request, Consumer<GroupResponse> onResponse) {
    network.send(
        CLIENT_ENDPOINT,
        to,
        request,
        () -> {
          if (node(to).isUp()) {
            node(to)
                .broker()
                .coordinators
                .enqueueRequest(
                    request,
                    response ->
                        network.send(
                            to,
                            CLIENT_ENDPOINT,
                            response,
                            () -> onResponse.accept((GroupResponse) response)));
          }
        });
  }

  long pausedUntil(int endpoint) {
    return endpoint == CLIENT_ENDPOINT ? 0 : node(endpoint).pausedUntil;
  }

  /**
   * Draws the extra delay, in nanoseconds, of a message to or from this endpoint. It is 0 unless a
   * fault slows that node.
   */
  long drawExtraDelay(int endpoint, SeededRandom delays) {
    return endpoint == CLIENT_ENDPOINT || node(endpoint).slowUntil <= now
        ? 0
        : delays.below(60 * MS);
  }

  /** Starts the nodes, the clients and the faults. */
  public PermanentFault begin() {
    machines.drawSettings(random);
    trace.note(mix.toString());
    mix.traits().forEach(it -> coverage.count("with-" + CoverageCounters.displayName(it)));
    nodes.forEach(SimulatedNode::start);
    if (restored != null) {
      restored.restoreInto(this);
    }
    clients.start();
    PermanentFault endless = new PermanentFault(this, new SeededRandom(SeededRandom.mix(seed + 1)));
    if (mix.has(SimulationFeature.ENDLESS)) {
      endless.start();
    }

    if (mix.has(SimulationFeature.LINKS)) {
      links.runRandomEpisodes(new SeededRandom(seed));
    }
    if (mix.has(SimulationFeature.DISKS)) {
      DegradedDiskScenario.injectRandomFault(this, new SeededRandom(SeededRandom.mix(seed)));
    }
    return endless;
  }

  /**
   * Runs the workloads with faults, lets the cluster recover, and makes the final checks.
   *
   * @throws InvariantViolation when an invariant does not hold
   */
  public void run() {
    try {
      injectFaultsAndRecover();
    } catch (LostWritesFault.BeyondGuarantee e) {
      coverage.count("ended-without-intact-replica");
    }
  }

  private void injectFaultsAndRecover() {
    PermanentFault endless = begin();
    while (trace.steps() < mix.steps() || faults.isBusy() && trace.steps() < MAX_FAULT_STEPS) {
      second.startIfDue();
      faults.scheduleDueFaults(trace.steps());
      step();
    }
    faults.heal();
    if (restored != null) {
      // A forced recovery may have lost the operator's first call, and paused work would never end.
      RestoredCluster.finish(this);
    }
    awaitRecovery();
    workloads.forEach(Workload::probe);
    for (Workload workload : workloads) {
      awaitRecovery();
      workload.checkAfterRecovery();
    }
    awaitRecovery();
    invariants.checkAfterRecovery();
    if (mix.has(SimulationFeature.ENDLESS)) {
      endless.finish();
    }
    if (mix.has(SimulationFeature.BACKUP)) {
      restoreElsewhere();
    }
  }

  RestoreOrder restoreOrder() {
    return restored == null ? RestoreOrder.NONE : restored.order();
  }

  RegisterBroker asConfigured(RegisterBroker node) {
    return BrokerFixtures.withRestoreOrder(restoreOrder(), faults.operations.withMode(node));
  }

  /** Creates the simulation of another cluster, which restores the backup when it starts. */
  public Simulation restoring(RestoredCluster backup) {
    Simulation other = new Simulation(setup, coverage, backup);
    other.upgrades.prepareFor(backup.manifest().metadata());
    return other;
  }

  private void restoreElsewhere() {
    RestoredCluster backup = restored == null ? RestoredCluster.of(this) : null;
    if (backup != null) {
      Simulation other = restoring(backup);
      try {
        other.run();
      } catch (InvariantViolation broken) {
        throw new InvariantViolation(
            RESTORE_IS_CORRECT,
            "after a restore of %s, invariant %s: %s"
                .formatted(backup.manifest().partitions(), broken.invariant(), broken.detail()),
            broken);
      }
      trace.mix(other.trace.hash());
    }
  }

  /**
   * The latest virtual time until which the records sent so far can keep a replication throttle
   * closed.
   */
  long throttledUntil;

  /**
   * Returns how long recovery may take. Runs with the default timeouts get longer, because their
   * backoffs reach a minute.
   */
  long recoveryTimeoutNanos() {
    return mix.has(SimulationFeature.ENDLESS) ? 4 * TIMEOUT : TIMEOUT;
  }

  /**
   * Runs until {@code missing} returns null. After the timeout, its text is reported as a violation
   * of the invariant.
   */
  public void await(ClusterInvariant invariant, Supplier<String> missing) {
    long end = now + recoveryTimeoutNanos();
    while (missing.get() != null) {
      if (now > end) {
        throw new InvariantViolation(invariant, missing.get());
      }
      step();
    }
  }

  private void awaitRecovery() {
    LivenessChecker liveness = new LivenessChecker(this);
    long end = now + recoveryTimeoutNanos();
    while (!liveness.hasRecovered()) {
      // A copy of a whole log at a hundred bytes a second takes minutes.
      boolean isCopying =
          topology.throttleBytes() > 0
              && now - throttledUntil < TIMEOUT / 6
              && now < end + 20 * TIMEOUT;
      if (now > end && !isCopying) {
        throw new InvariantViolation(
            CLUSTER_RECOVERS, "not at rest after healing: " + liveness.describePending());
      }
      step();
    }
  }

  public void step() {
    second.keepUp();
    Event event = scheduler.poll();
    if (event == null) {
      throw new InvariantViolation(CLUSTER_RECOVERS, "nothing will ever happen again");
    }
    now = event.timeNanos();
    trace.add(event);
    try {
      event.action().run();
      workloads.forEach(Workload::checkStep);
    } catch (InvariantViolation | LostWritesFault.BeyondGuarantee outcome) {
      throw outcome;
    } catch (RuntimeException | AssertionError e) {
      throw new InvariantViolation(NO_UNEXPECTED_EXCEPTION, "it threw " + e, e);
    }
  }
}
