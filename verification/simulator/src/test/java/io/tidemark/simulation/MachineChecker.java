package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.STATE_MACHINES_RECOVER;
import static io.tidemark.simulation.engine.ClusterInvariant.STATE_MACHINE_REPLICAS_AGREE;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.retry.RoundPacerSettings;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tests replicated state machines in a simulation. It draws their settings, starts three {@link
 * CheckedMachineClient}s, and provides the {@link MachineHistory} against which those clients check
 * their results.
 *
 * <p>The class itself checks that every replica has the committed state and respects its limit of
 * state machines in memory. After the faults end, all requests must complete, all timers must fire,
 * and new commands must succeed.
 */
public final class MachineChecker implements Workload {
  public static final String TOPIC = TopicName.MACHINES + "tags";
  static final int MACHINES = 4;

  final IdempotencyKeyExpiryModel keyExpiry;
  private final Simulation sim;
  private final Map<Integer, MachineHistory> histories = new HashMap<>();
  private final List<CheckedMachineClient> clients = new ArrayList<>();

  /**
   * The highest revision that any client has received from each state machine, including before a
   * forced recovery or a restore.
   */
  final Map<String, Long> revisions = new HashMap<>();

  /** The version of each node's code from its next start on; 1 by default. */
  public final Map<Integer, Integer> versions = new HashMap<>();

  /** The limits are so small that snapshots are frequent and need several chunks. */
  public MachineSettings settings = MachineSettings.DEFAULT.withSnapshots(150, 12);

  /** The least growth of a log between two periodic checkpoints. */
  public long checkpointBytes = 200;

  public long sessionNanos = 60_000 * MS;
  RoundPacerSettings pacing = RoundPacerSettings.DEFAULT;
  private int fetchBytes = 1 << 20;

  /**
   * The virtual time that each command or query takes. {@code totalHandlerNanos} is the total so
   * far.
   */
  public long handlerNanos;

  long totalHandlerNanos;

  /** The next client's name. Names are never reused in a log, not even after a restore. */
  char nextName = 'A';

  MachineChecker(Simulation sim) {
    this.sim = sim;
    this.keyExpiry = new IdempotencyKeyExpiryModel(sim);
  }

  /**
   * Draws random settings before the nodes start. Those for sessions and fetches also apply to the
   * journal.
   */
  void drawSettings(SeededRandom random) {
    if (!sim.mix.hasTinyLimits()) {
      return;
    }
    sessionNanos = random.oneOf(List.of(1_200 * MS, 60_000 * MS));
    handlerNanos = random.oneOf(List.of(0L, 7 * MS, 20 * MS));
    fetchBytes = random.oneOf(List.of(1, 1 << 20));
    pacing =
        new RoundPacerSettings(
            random.oneOf(List.of(1, 3, 32)),
            random.oneOf(List.of(1, 3, 1_000)),
            2,
            random.oneOf(List.of(0L, 0L, Long.MAX_VALUE)));
    settings =
        settings
            .withSnapshots(150, random.oneOf(List.of(12, 12, 1_000)))
            .withMaxInMemory(random.oneOf(List.of(1, MACHINES)));
    if (sim.mix.has(SimulationFeature.MACHINES)) {
      settings = settings.withKeyHashBits(random.oneOf(List.of(1, settings.keyHashBits())));
      if (random.below(2) == 0) {
        expireKeysSoon();
      }
    }
  }

  public void expireKeysSoon() {
    keyExpiry.hasShortRetention = true;
    settings = settings.withIdempotencyMs(IdempotencyKeyExpiryModel.SHORT_RETENTION_MS);
  }

  @Override
  public void start(SeededRandom random) {
    for (int i = 0; i < 3; i++) {
      newClient(nextName++, i == 0 ? -1 : 1 + random.below(sim.topology.nodes())).start(random);
    }
    clients.get(1).watch("m0", 0);
  }

  /** Creates a client that reads from the leader. The tags of its commands begin with its name. */
  public CheckedMachineClient newClient(char name) {
    return newClient(name, /* localBroker= */ -1);
  }

  /** Creates a client that reads from the given broker, or from the leader if that is −1. */
  public CheckedMachineClient newClient(char name, int localBroker) {
    clients.add(new CheckedMachineClient(sim, name, localBroker));
    return clients.get(clients.size() - 1);
  }

  MachineLogic<?> logicOn(SimulatedNode node, String topic) {
    MachineSettings own = settings.withVersion(versions.getOrDefault(node.id, 1));
    return topic.equals(TOPIC)
        ? new CommandRecordingMachine(own, () -> totalHandlerNanos += handlerNanos)
        : new AccountMachine(own, node);
  }

  public void fetchOneBatchAtATime() {
    fetchBytes = 1;
  }

  /**
   * Limits the size of a standby's fetch, and leaves other requests unchanged. A simulated log is
   * so short that one fetch would otherwise load all of it.
   */
  ReplicaRequest<?> limitFetchSize(ReplicaRequest<?> request) {
    return request instanceof FetchRequest it
        ? FetchRequest.forConsumer(
            it.partition(), it.leaderEpoch(), it.fetchOffset(), it.maxWaitMs(), fetchBytes)
        : request;
  }

  int partitionOf(String id) {
    return MachineCall.partitionOf(id, sim.topology.topic(TOPIC).partitions());
  }

  public PartitionId partition(int number) {
    return new PartitionId(sim.clients.topicId(TOPIC), number);
  }

  public MachineHistory history(String id) {
    return histories.computeIfAbsent(partitionOf(id), it -> newHistory(partition(it))).update();
  }

  boolean hasLeader(String id) {
    // Faults can delay the topic's creation until the cluster has healed.
    var state = sim.invariants.image().partition(partition(partitionOf(id)));
    return state != null && state.leader() >= 0;
  }

  /** Checks that a replica has neither diverged nor too many state machines in memory. */
  void checkStatus(SimulatedNode node, StandbyStatus status) {
    MachinesStatus machines = (MachinesStatus) status.state();
    if (machines.divergences() > 0 || status.releaseCheck() == ReleaseCheckStatus.FAILED) {
      throw new InvariantViolation(
          STATE_MACHINE_REPLICAS_AGREE, "%s has diverged: %s".formatted(node, machines.problems()));
    }
    if (machines.inMemory() > settings.maxInMemory()) {
      throw new InvariantViolation(
          STATE_MACHINE_REPLICAS_AGREE,
          "%s has %s machines in its heap".formatted(node, machines.inMemory()));
    }
    if (machines.parked() > 0) {
      sim.coverage.count("timer-parked");
    }
    if (machines.unavailable() > 0) {
      sim.coverage.count("machine-unreadable");
    }
    if (machines.inMemory() < machines.machines()) {
      sim.coverage.count("machine-evicted");
    }
  }

  private static Stream<String> ids() {
    return IntStream.range(0, MACHINES).mapToObj(it -> "m" + it);
  }

  /**
   * Describes what still has to finish: a request, a timer or a standby's load. Null if nothing
   * does.
   */
  @Override
  public String describePending() {
    for (String id : ids().filter(this::hasLeader).toList()) {
      MachineHistory history = history(id);
      PartitionId partition = partition(partitionOf(id));
      if (!history.openTimers().isEmpty()) {
        return "these timers have not fired: " + history.openTimers();
      }
      for (int replica : sim.invariants.image().partition(partition).replicas()) {
        SimulatedStandby standby = sim.node(replica).broker().standby(partition);
        if (!hasApplied(standby, history.end()) || !standby.isLoaded()) {
          return "%s has not loaded %s: %s"
              .formatted(sim.node(replica), partition, standby == null ? null : standby.status);
        }
      }
    }
    return clients.stream()
        .map(CheckedMachineClient::describePending)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static boolean hasApplied(SimulatedStandby standby, long end) {
    return standby != null && standby.host.appliedOffset() >= end;
  }

  /**
   * Checks that each replica has the committed state of each state machine, and that no command has
   * run which was reported as not executed.
   */
  @Override
  public void checkAfterRecovery() {
    for (String id : ids().filter(this::hasLeader).toList()) {
      PartitionId partition = partition(partitionOf(id));
      long end = history(id).end();
      runUntil(
          () ->
              sim.nodes().stream()
                  .filter(SimulatedNode::isUp)
                  .map(it -> it.broker().standby(partition))
                  .allMatch(it -> it == null || it.host.appliedOffset() >= end));
      for (int replica : sim.invariants.image().partition(partition).replicas()) {
        // The controller may move replicas meanwhile.
        SimulatedBroker broker = sim.node(replica).broker();
        BooleanSupplier hasLeft =
            () -> !sim.invariants.image().partition(partition).replicas().contains(replica);
        runUntil(() -> hasLeft.getAsBoolean() || hasApplied(broker.standby(partition), end));
        if (hasLeft.getAsBoolean()) {
          continue;
        }
        List<ByteBuffer> responses = new ArrayList<>();
        ByteBuffer query = new MachineCall(id, "", CommandRecordingMachine.payload("")).encode();
        broker.standby(partition).state.handleQuery(query, responses::add);
        runUntil(() -> hasLeft.getAsBoolean() || !responses.isEmpty());
        if (hasLeft.getAsBoolean()) {
          continue;
        }
        Payload state =
            responses.get(0) == null ? null : MachineReply.decode(responses.get(0)).value();
        if (state == null || !CommandRecordingMachine.text(state).equals(history(id).stateOf(id))) {
          throw new InvariantViolation(
              STATE_MACHINE_REPLICAS_AGREE,
              "%s has '%s' for %s, but '%s' is committed"
                  .formatted(
                      sim.node(replica),
                      state == null ? null : CommandRecordingMachine.text(state),
                      id,
                      history(id).stateOf(id)));
        }
      }
    }
    clients.forEach(CheckedMachineClient::checkFailedCommandsDidNotRun);
  }

  /** Checks that every state machine whose partition has a leader can run a command. */
  @Override
  public void probe() {
    CheckedMachineClient last = newClient(nextName++);
    // On disks that stay slow, each change of the leader costs about ten seconds.
    last.timeoutNanos = sim.recoveryTimeoutNanos() / 2;
    for (String id : ids().filter(this::hasLeader).toList()) {
      CheckedMachineClient.Call probe = last.append(id);
      runUntil(probe::isDone);
      if (probe.error != null) {
        throw new InvariantViolation(
            STATE_MACHINES_RECOVER, "%s failed after healing: %s".formatted(probe, probe.error));
      }
    }
  }

  public void runUntil(BooleanSupplier condition) {
    long end = sim.now + sim.recoveryTimeoutNanos();
    while (!condition.getAsBoolean()) {
      if (sim.now > end) {
        throw new InvariantViolation(
            STATE_MACHINES_RECOVER, "the machines do not get there: " + describePending());
      }
      sim.step();
    }
  }

  private MachineHistory newHistory(PartitionId id) {
    LogOracle log = sim.invariants.partition(id).oracle();
    log.onRestart = histories::clear;
    return new MachineHistory(log, keyExpiry);
  }

  /**
   * Stops the clients, whose expectations may no longer hold, and starts new clients once it is
   * known which logs have survived.
   */
  @Override
  public void recordsMayBeLost(Predicate<String> topics) {
    if (!topics.test(TOPIC) || clients.isEmpty()) {
      return;
    }
    clients.forEach(it -> it.stopped = true);
    clients.clear();
    sim.clients.whenDecided(
        List.of(TOPIC),
        () -> {
          sim.coverage.count("machines-after-possible-loss");
          start(sim.random);
        });
  }
}
