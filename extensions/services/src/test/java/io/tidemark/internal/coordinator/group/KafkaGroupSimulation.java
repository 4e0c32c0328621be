package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;
import static io.tidemark.internal.coordinator.group.GroupSimulation.check;

import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A group of Kafka's consumers in the world of a {@link GroupSimulation}: classic ones, those of
 * KIP-848, or both together with native ones. They copy records in transactions, or commit plainly.
 *
 * <p>A calm run has only what happens on ordinary days: coordinators move, and members start and
 * stop in order. No member may then be fenced, lose a commit or read a record twice. Other runs add
 * crashes, pauses and lost messages. At the end of each run, the coordinator moves under a group at
 * rest, which must not notice.
 */
final class KafkaGroupSimulation {
  static final String GROUP = "copiers";
  static final int SESSION_MS = 6_000;
  static final int REBALANCE_MS = 8_000;

  private static final int FAULT_PHASE_MS = 25_000;
  private static final int MAX_MEMBERS = 4;
  private static final int RECORD_EVERY_MS = 400;

  /** Longer than any message is on its way. */
  private static final int DRAIN_MS = 5_500;

  private enum Kind {
    EAGER,
    COOPERATIVE,
    KIP_848,
    NATIVE
  }

  private static final List<List<Kind>> MIXES =
      List.of(
          List.of(Kind.EAGER),
          List.of(Kind.COOPERATIVE),
          List.of(Kind.KIP_848),
          List.of(Kind.EAGER, Kind.COOPERATIVE, Kind.KIP_848),
          List.of(Kind.COOPERATIVE, Kind.COOPERATIVE, Kind.NATIVE),
          List.of(Kind.values()));

  final GroupSimulation sim;
  final boolean isCalm;
  final boolean usesTransactions;
  final CopyLedger ledger;
  final SimulatedTransactions transactions;

  /** The number of partitions that the last leader of the classic members has assigned. */
  int assignedPartitions;

  /** Each new coordinator renews all sessions, so they expire only when moves are rare. */
  private final boolean movesRarely;

  private final List<Kind> kinds;
  private final List<SimulatedCopier> members = new ArrayList<>();
  private int nextName;
  private final long faultsEndNanos = FAULT_PHASE_MS * MS;

  KafkaGroupSimulation(long seed, Map<String, Long> coverage) {
    sim = new GroupSimulation(seed, coverage);
    isCalm = sim.random.nextInt(3) == 0;
    usesTransactions = sim.random.nextInt(3) > 0;
    kinds = MIXES.get(sim.random.nextInt(MIXES.size()));
    movesRarely = !isCalm && sim.random.nextInt(3) > 0;
    if (movesRarely) {
      sim.log.appendsPerRestart = 2_000;
    }
    ledger = new CopyLedger(sim, isCalm || usesTransactions);
    transactions = new SimulatedTransactions(sim);
    sim.retentionMs = Long.MAX_VALUE;
    sim.committed = ledger::committed;
    sim.transactionCoordinator = transactions::handleRequest;
    sim.duplicateProbability = 0; // Kafka's clients use connections.
    if (isCalm) {
      sim.dropProbability = 0;
      sim.delayProbability = 0;
    }
  }

  /** The end of each partition; it grows while the trouble lasts. */
  long end() {
    return Math.min(sim.now, faultsEndNanos) / MS / RECORD_EVERY_MS + 1;
  }

  List<PartitionId> partitions() {
    return IntStream.range(0, sim.partitions)
        .mapToObj(it -> new PartitionId(GroupSimulation.TOPIC_ID, it))
        .toList();
  }

  void run() {
    sim.failOver(1);
    start(null);
    start(null);
    while (sim.now < faultsEndNanos) {
      advanceMillis(100 + sim.random.nextInt(2_500));
      injectFault();
    }
    sim.dropProbability = 0;
    sim.delayProbability = 0;
    members.forEach(it -> it.pausedUntil = 0);
    advanceMillis(DRAIN_MS);
    start(null);
    await(() -> missing().isEmpty(), this::missing);

    String before = ledger.membership();
    for (int i = 0; i < 2; i++) {
      sim.failOver(sim.leader % GroupSimulation.BROKERS + 1);
      advanceMillis(1_000);
    }
    advanceMillis(SESSION_MS + 500);
    check(
        before.equals(ledger.membership()) && missing().isEmpty(),
        "a move of the coordinator changed %s to %s; %s",
        before,
        ledger.membership(),
        missing());
    sim.count("moved-at-rest");
  }

  private void advanceMillis(int ms) {
    for (long end = sim.now + ms * MS; sim.now < end; ) {
      sim.step();
    }
  }

  private void await(BooleanSupplier condition, Supplier<String> missing) {
    for (long end = sim.now + 90_000 * MS; !condition.getAsBoolean(); advanceMillis(250)) {
      check(sim.now < end, "not at rest after healing: %s", missing.get());
    }
  }

  private String missing() {
    members.removeIf(SimulatedCopier::isGone);
    StringBuilder missing = new StringBuilder();
    for (PartitionId partition : partitions()) {
      long readers = members.stream().filter(it -> it.reads(partition)).count();
      if (readers != 1 || ledger.next(partition) != end()) {
        missing.append(
            "%s has %s readers, and is at %s of %s; "
                .formatted(partition.partition(), readers, ledger.next(partition), end()));
      }
    }
    if (!ledger.isSettled(members.stream().map(it -> it.commitOf(List.of()).memberId()).toList())) {
      missing.append("%s are alive, and the group is %s".formatted(members, ledger.membership()));
    }
    return missing.toString();
  }

  /**
   * @param instance null for a new member, which may be static
   */
  private void start(String instance) {
    String name = "m" + nextName++;
    String instanceId = instance == null && sim.random.nextInt(3) == 0 ? "of-" + name : instance;
    Kind kind = kinds.get(sim.random.nextInt(kinds.size()));
    sim.count("started-" + kind);
    members.add(
        switch (kind) {
          case EAGER, COOPERATIVE ->
              new ClassicCopier(this, name, instanceId, kind == Kind.COOPERATIVE);
          case KIP_848 -> new ConsumerCopier(this, name, instanceId);
          case NATIVE -> new NativeCopier(this, name);
        });
  }

  /** A static member has stopped. Most of them come back soon. */
  void stopped(String instanceId) {
    if (sim.now < faultsEndNanos && sim.random.nextInt(4) > 0) {
      sim.count("static-restart");
      sim.after(sim.random.nextInt(1_500) * MS, () -> start(instanceId));
    }
  }

  private void injectFault() {
    members.removeIf(SimulatedCopier::isGone);
    SimulatedCopier one =
        members.isEmpty() ? null : members.get(sim.random.nextInt(members.size()));
    int fault = sim.random.nextInt(movesRarely ? 2 : 0, isCalm ? 9 : 14);
    if (fault < 3) {
      sim.failOver(1 + sim.random.nextInt(GroupSimulation.BROKERS));
    } else if (fault < 5 || one == null) {
      if (members.size() < MAX_MEMBERS) {
        start(null);
      }
    } else if (fault < 8) {
      one.leave();
    } else if (fault == 8) {
      sim.addPartition();
    } else if (fault == 9) {
      one.exit();
    } else if (fault == 10) {
      sim.log.rejectsUntilNanos = sim.now + sim.random.nextInt(1_500) * MS;
    } else {
      one.pausedUntil = sim.now + sim.random.nextInt(3 * SESSION_MS) * MS;
      if (fault == 11 && one.instanceId != null) {
        sim.count("static-twice");
        start(one.instanceId);
      }
    }
  }
}
