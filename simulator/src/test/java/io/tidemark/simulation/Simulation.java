package io.tidemark.simulation;

import io.tidemark.metadata.BrokerFixtures;
import io.tidemark.metadata.SimMetadata;
import io.tidemark.protocol.ControllerRequest.RegisterBroker;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.RestoreOrder;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.simulation.Scheduler.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A whole cluster and its clients in virtual time. The seed decides everything: trouble for so many
 * steps as its {@link Mix} says, then a healed world in which all has to come to rest.
 *
 * <p>After every step the {@link Invariants} look at what it changed.
 */
final class Simulation {
  static final long US = 1_000;
  static final long MS = 1_000_000;

  /** Healing takes this much virtual time at most. */
  static final long TIMEOUT = 60_000 * MS;

  /** Logs grow with the trouble, and a tiny cleaner needs the square of their length. */
  private static final int MAX_TROUBLE_STEPS = 10_000;

  final Mix mix;
  final Rules rules;
  final ClusterTopology shape;
  final SeededRandom random;
  final Scheduler scheduler = new Scheduler();
  final Trace trace;
  final Coverage coverage;
  final CoverageRecorder covering;
  final Network network;
  final SimMetadata metadata = new SimMetadata();
  final Invariants invariants;
  final Faults faults;
  final Clients clients;
  final Upgrades upgrades;
  final SecondCluster second;

  /** The setting of all nodes. */
  List<String> voterAddresses;

  final List<Workload> workloads = new ArrayList<>();
  private final List<Node> nodes = new ArrayList<>();
  private final long seed;
  long now;

  /** What the coordinators' time of day is ahead. */
  long wallClockJumpMs;

  final WallClocks clocks = new WallClocks(this);

  final TransactionWatch transactions = new TransactionWatch(this);
  final Leases leases = new Leases(this);
  final LinkFaults links = new LinkFaults(this);
  final CompactionWatch compaction = new CompactionWatch(this);
  final ArchiveWatch archive = new ArchiveWatch(this);
  final BackupWatch backups = new BackupWatch(this);

  /** Null unless this cluster begins with a restore. */
  final RestoredCluster restored;

  private final Setup setup;
  final MachineWatch machines = new MachineWatch(this);
  final TransferWatch transfers = new TransferWatch(this);
  final JournalWatch journal = new JournalWatch(this);

  /**
   * What one simulation is made from.
   *
   * @param faults which of the seed's faults happen
   * @param live sees each step as it is made; null for nobody
   */
  record Setup(
      long seed, Profile profile, Supplier<Rules> mutant, FaultFilter faults, Consumer<String> live) {
    Mix mix() {
      return profile.mix(new SeededRandom(SeededRandom.mix(seed ^ Long.MIN_VALUE)));
    }
  }

  /** Which of the planned faults happen. */
  @FunctionalInterface
  interface FaultFilter {
    FaultFilter ALL = index -> true;

    boolean keeps(int index);
  }

  Simulation(Setup setup, Coverage coverage) {
    this(setup, coverage, null);
  }

  private Simulation(Setup setup, Coverage coverage, RestoredCluster restored) {
    SeededRandom seeds =
        new SeededRandom(
            restored == null ? SeededRandom.mix(setup.seed()) : restored.source().random.next());
    this.setup = setup;
    this.restored = restored;
    this.now = restored == null ? 0 : restored.source().now;
    this.seed = setup.seed();
    this.mix = setup.mix();
    this.coverage = coverage;
    this.rules = setup.mutant().get();
    ClusterTopology drawn = ClusterTopology.of(mix, new SeededRandom(seeds.next()));
    this.shape = restored == null ? drawn : drawn.with(restored.source().shape.topics());
    this.random = new SeededRandom(seeds.next());
    this.voterAddresses = shape.voterAddresses();
    this.second = new SecondCluster(this, setup, restored == null && mix.has(Trait.SECOND_CLUSTER));
    this.trace = new Trace(setup.live());
    this.covering = new CoverageRecorder(this);
    this.network = new Network(this, new SeededRandom(seeds.next()), shape.nodes() + 1);
    this.invariants = new Invariants(this);
    this.faults = new Faults(this, new SeededRandom(seeds.next()), setup.faults());
    for (int id = 1; id <= shape.nodes(); id++) {
      nodes.add(new Node(id, this));
    }
    this.clients = new Clients(this, new SeededRandom(seeds.next()));
    this.upgrades = new Upgrades(this, new SeededRandom(SeededRandom.mix(~seed)));
    add(Trait.UPGRADES, upgrades);
    add(Trait.OPERATIONS, faults.operations);
    add(Trait.LEASES, leases);
    add(Trait.RECORDS, new RecordClients(this));
    add(Trait.TRANSACTIONS, transactions);
    add(Trait.MACHINES, machines);
    add(Trait.TRANSFERS, transfers);
    add(Trait.RELEASES, new Releases(this));
    add(Trait.JOURNAL, journal);
    if (mix.rewritesLogs()) {
      workloads.add(compaction);
    }
    add(Trait.ARCHIVE, archive);
    add(Trait.BACKUP, backups);
  }

  private void add(Trait trait, Workload workload) {
    if (mix.has(trait)) {
      workloads.add(workload);
    }
  }

  List<Node> nodes() {
    return nodes;
  }

  Node node(int id) {
    return nodes.get(id - 1);
  }

  /** The replica that a message to it reaches: null when none does. */
  ReplicaShell replicaAt(int broker, PartitionId partition) {
    BrokerShell shell = node(broker).broker();
    if (shell == null) {
      return null;
    }
    ReplicaShell replica = faults.misdirected(shell, partition);
    return replica == null || replica.isStopped() ? null : replica;
  }

  /** Sends a request over the network, and its answer back. Clients are at end 0. */
  void askReplica(int from, int to, ReplicaRequest<?> request, Consumer<ReplicaResponse> answer) {
    network.send(
        from,
        to,
        request,
        () -> {
          ReplicaShell replica = replicaAt(to, request.partition());
          if (replica != null) {
            replica.asked(
                request,
                response -> {
                  transactions.answered(replica, request, response);
                  network.send(to, from, response, () -> answer.accept(response));
                });
          } else if (node(to).isUp()) {

            ReplicaResponse refusal = ReplicaCore.refusedWithoutReplica(request);
            network.send(to, from, refusal, () -> answer.accept(refusal));
          }
        });
  }

  /** The same for a client of a group. */
  void askGroup(int to, GroupRequest request, Consumer<GroupResponse> answer) {
    network.send(
        0,
        to,
        request,
        () -> {
          if (node(to).isUp()) {
            node(to)
                .broker()
                .coordinators
                .ask(
                    request,
                    response ->
                        network.send(
                            to, 0, response, () -> answer.accept((GroupResponse) response)));
          }
        });
  }

  long pausedUntil(int end) {
    return end == 0 ? 0 : node(end).pausedUntil;
  }

  /** What a slow node adds to each of its messages. */
  long slowness(int end, SeededRandom delays) {
    return end == 0 || node(end).slowUntil <= now ? 0 : delays.below(60 * MS);
  }

  /** Starts the nodes, the clients and the faults. */
  EndlessFault begin() {
    machines.drawSettings(random);
    trace.note(mix.toString());
    mix.traits().forEach(it -> coverage.count("with-" + Coverage.title(it)));
    nodes.forEach(Node::start);
    if (restored != null) {
      restored.restoreInto(this);
    }
    clients.start();
    EndlessFault endless = new EndlessFault(this, new SeededRandom(SeededRandom.mix(seed + 1)));
    if (mix.has(Trait.ENDLESS)) {
      endless.start();
    }

    if (mix.has(Trait.LINKS)) {
      links.strikeAny(new SeededRandom(seed));
    }
    if (mix.has(Trait.DISKS)) {
      SickDisk.strikeAny(this, new SeededRandom(SeededRandom.mix(seed)));
    }
    return endless;
  }

  /**
   * @throws Violation when an invariant does not hold
   */
  void run() {
    EndlessFault endless = begin();
    while (trace.steps() < mix.steps()
        || now < faults.partitions().cleaning.busyUntil && trace.steps() < MAX_TROUBLE_STEPS) {
      second.startIfDue();
      faults.due(trace.steps());
      step();
    }
    faults.heal();
    comeToRest();
    if (restored != null) {
      // A forced recovery may have lost the operator's first call.
      RestoredCluster.finish(this);
    }
    workloads.forEach(Workload::probe);
    for (Workload workload : workloads) {
      comeToRest();
      workload.atRest();
    }
    comeToRest();
    invariants.atRest();
    if (mix.has(Trait.ENDLESS)) {
      endless.finish();
    }
    if (mix.has(Trait.BACKUP)) {
      restoreElsewhere();
    }
  }

  RestoreOrder restoreOrder() {
    return restored == null ? RestoreOrder.NONE : restored.order();
  }

  RegisterBroker asConfigured(RegisterBroker node) {
    return BrokerFixtures.ordering(restoreOrder(), faults.operations.withMode(node));
  }

  /** Another cluster, which restores the backup when it begins. */
  Simulation restoring(RestoredCluster backup) {
    Simulation other = new Simulation(setup, coverage, backup);
    other.upgrades.prepareFor(backup.cut().metadata());
    return other;
  }

  private void restoreElsewhere() {
    RestoredCluster backup = restored == null ? RestoredCluster.of(this) : null;
    if (backup != null) {
      Simulation other = restoring(backup);
      try {
        other.run();
      } catch (Violation broken) {
        throw new Violation(
            "27",
            "after a restore of %s, invariant %s: %s"
                .formatted(backup.cut().partitions(), broken.invariant(), broken.getMessage()),
            broken);
      }
      trace.mix(other.trace.hash());
    }
  }

  /** When the throttles have made up for the records that were sent through them, at the latest. */
  long throttledUntil;

  /** How long the recovery may take. The default time-outs and back-offs reach a minute. */
  long timeout() {
    return mix.has(Trait.ENDLESS) ? 4 * TIMEOUT : TIMEOUT;
  }

  /** Runs until nothing is missing, which null says. */
  void await(String invariant, Supplier<String> missing) {
    long end = now + timeout();
    while (missing.get() != null) {
      if (now > end) {
        throw new Violation(invariant, missing.get());
      }
      step();
    }
  }

  private void comeToRest() {
    Liveness liveness = new Liveness(this);
    long end = now + timeout();
    while (!liveness.isReached()) {
      // A copy of a whole log at a hundred bytes a second takes minutes.
      boolean isCopying =
          shape.throttleBytes() > 0
              && now - throttledUntil < TIMEOUT / 6
              && now < end + 20 * TIMEOUT;
      if (now > end && !isCopying) {
        throw new Violation("15", "not at rest after healing: " + liveness.missing());
      }
      step();
    }
  }

  void step() {
    second.keepUp();
    Event event = scheduler.poll();
    if (event == null) {
      throw new Violation("15", "nothing will ever happen again");
    }
    now = event.at();
    trace.add(event);
    try {
      event.action().run();
      workloads.forEach(Workload::stepped);
    } catch (Violation violation) {
      throw violation;
    } catch (RuntimeException | AssertionError e) {
      throw new Violation("core", "it threw " + e, e);
    }
  }
}
