package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.PENDING_WORK_FINISHES;
import static io.tidemark.simulation.engine.ClusterInvariant.RESTORE_IS_CORRECT;
import static io.tidemark.simulation.engine.ClusterInvariant.STATE_MACHINE_REPLICAS_AGREE;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.lists.ListPage;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.AccountLogChecker.TimerId;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Tests state machines' lists, and what happens to their timers when handlers fail or a backup is
 * restored, by simulating bank accounts ({@link AccountMachine}). This class starts the clients,
 * and has an {@link AccountLogChecker} check each partition's log after every step.
 *
 * <p>No timer may fire during a restore. After the faults end, no timer may stay pending, and each
 * replica must have the committed balances and lists.
 */
public final class AccountChecker implements Workload {
  static final String TOPIC = TopicName.MACHINES + AccountMachine.TYPE;

  public static final String COVERAGE =
      "posting-INTEREST posting-CANCEL interest-failed timer-parked timer-discarded account-deleted";

  /** The timers that the operator has asked to discard. */
  final Set<TimerId> discards = new HashSet<>();

  private final Simulation sim;

  /** The checkers of the partitions that have accounts, or null if they must be created. */
  private List<AccountLogChecker> logs;

  private AccountClient client;
  private char nextName = 'A';

  private boolean wasRecovered;

  /**
   * A violation that was found in a handler. It is thrown after the step, because the runtime
   * catches all exceptions of a handler.
   */
  private InvariantViolation deferredViolation;

  AccountChecker(Simulation sim) {
    this.sim = sim;
  }

  void inherit(AccountChecker source) {
    nextName = source.nextName;
    discards.addAll(source.discards);
  }

  @Override
  public void start(SeededRandom random) {
    client().start(random);
  }

  public AccountClient client() {
    client = client == null ? new AccountClient(sim, nextName++) : client;
    return client;
  }

  @Override
  public void recordsMayBeLost(Predicate<String> topics) {
    if (!topics.test(TOPIC) || client == null) {
      return;
    }
    client().stop();
    client = null;
    wasRecovered = true;
    logs = null;
    sim.clients.whenDecided(
        List.of(TOPIC),
        () -> {
          sim.coverage.count("accounts-after-possible-loss");
          start(sim.random);
        });
  }

  public PartitionId partitionOf(String id) {
    return new PartitionId(
        sim.clients.topicId(TOPIC),
        MachineCall.partitionOf(id, sim.topology.topic(TOPIC).partitions()));
  }

  /** Checks the records that were committed since the last call, and returns the logs' checkers. */
  private List<AccountLogChecker> updatedLogs() {
    if (logs == null) {
      logs =
          AccountMachine.IDS.stream().map(this::partitionOf).distinct().map(this::newLog).toList();
    }
    logs.forEach(AccountLogChecker::update);
    return logs;
  }

  AccountLogChecker logOf(String id) {
    PartitionId partition = partitionOf(id);
    return updatedLogs().stream()
        .filter(it -> it.partition.equals(partition))
        .findFirst()
        .orElseThrow();
  }

  /** Returns the commands of the committed timers that have yet to fire. */
  public List<AccountPosting> pendingTimers() {
    return updatedLogs().stream().flatMap(it -> it.pendingTimers().stream()).toList();
  }

  private AccountLogChecker newLog(PartitionId id) {
    LogOracle log = sim.invariants.partition(id).oracle();
    log.onRestart = () -> logs = null;
    return new AccountLogChecker(sim, id, log);
  }

  /** Checks the logs after every step, and thus in every state that a backup could capture. */
  @Override
  public void checkStep() {
    updatedLogs();
    if (deferredViolation != null) {
      throw deferredViolation;
    }
  }

  /** Reports a violation if a node runs a timer's command before a restore is finished. */
  void checkTimerMayFire(SimulatedNode node, AccountPosting command) {
    // A forced recovery may lose the end of a restore, which old nodes still know.
    if (!wasRecovered && sim.invariants.image().backups().pausesSideEffects()) {
      deferredViolation =
          new InvariantViolation(
              RESTORE_IS_CORRECT, "%s runs '%s' during a restore".formatted(node, command));
    }
  }

  private PartitionState stateOf(AccountLogChecker log) {
    return sim.invariants.image().partition(log.partition);
  }

  /**
   * Returns whether all partitions of the accounts have leaders. {@link LivenessChecker} decides
   * whether a partition may stay without a leader.
   */
  private boolean allHaveLeaders() {
    return updatedLogs().stream().map(this::stateOf).allMatch(it -> it != null && it.leader() >= 0);
  }

  private int lastVersion() {
    return sim.mix.has(SimulationFeature.RELEASES) ? 2 : 1;
  }

  /**
   * Describes work that is still pending in the logs or on a replica, or returns null if there is
   * none.
   */
  @Override
  public String describePending() {
    if (!allHaveLeaders()) {
      return null;
    } else if (!pendingTimers().isEmpty() || client != null && client.pendingRequests() > 0) {
      return "commands are open, or these timers: " + pendingTimers();
    }
    for (AccountLogChecker log : updatedLogs()) {
      if (!log.hasListsOf(lastVersion())) {
        return "the lists of %s are not filled".formatted(log.partition);
      }
      for (int replica : stateOf(log).replicas()) {
        SimulatedStandby it = standbyOf(log, replica);
        if (it == null || !it.isLoaded() || it.host.appliedOffset() < log.end() || hasWork(it)) {
          return "node %s has not settled %s: %s"
              .formatted(replica, log.partition, it == null ? null : it.status);
        }
      }
    }
    return null;
  }

  private SimulatedStandby standbyOf(AccountLogChecker log, int node) {
    return sim.node(node).isUp() ? sim.node(node).broker().standby(log.partition) : null;
  }

  private static boolean hasWork(SimulatedStandby standby) {
    MachinesStatus it = (MachinesStatus) standby.state.status();
    return it.timers() != 0 || it.parked() != 0;
  }

  /** Checks that each partition runs a command and fires its timer. */
  @Override
  public void probe() {
    if (!allHaveLeaders()) {
      return;
    }
    // An old client's session may have ended, which fails its next commands.
    client().stop();
    client = null;
    client().timeoutNanos = sim.recoveryTimeoutNanos();
    List<String> ids = updatedLogs().stream().map(it -> idsIn(it).get(0)).toList();
    ids.forEach(id -> await(client.scheduleInterest(id, /* delayMs= */ 0).interest()));
  }

  public void await(AccountPosting it) {
    String missing = "'%s' never runs".formatted(it);
    sim.await(PENDING_WORK_FINISHES, () -> logOf(it.account()).hasRun(it) ? null : missing);
  }

  private List<String> idsIn(AccountLogChecker log) {
    return AccountMachine.IDS.stream().filter(it -> partitionOf(it).equals(log.partition)).toList();
  }

  /** Checks that each replica has the committed lists and balances. */
  @Override
  public void checkAfterRecovery() {
    sim.await(PENDING_WORK_FINISHES, this::describePending);
    if (!allHaveLeaders()) {
      return;
    }
    List<BooleanSupplier> reads = new ArrayList<>();
    for (AccountLogChecker log : updatedLogs()) {
      for (int replica : stateOf(log).replicas()) {
        checkLists(log, standbyOf(log, replica));
        idsIn(log).forEach(id -> reads.add(checkBalance(log, replica, id)));
      }
    }
    reads.forEach(
        it ->
            sim.await(
                PENDING_WORK_FINISHES, () -> it.getAsBoolean() ? null : "an account never loads"));
  }

  private void checkLists(AccountLogChecker log, SimulatedStandby standby) {
    for (String list : AccountMachine.listsOf(lastVersion()).keySet()) {
      standby.state.handleQuery(
          new ListPage.Request(list, "", "", ListPage.MAX_IDS).toMachineCall().encode(),
          it ->
              log.checkList(
                  list,
                  ListPage.decode(MachineReply.decode(it).value()).ids(),
                  standby.broker.node()));
    }
  }

  /**
   * Queries an account's balance on one replica. The returned condition checks the response, and
   * becomes true once the replica has responded or has been moved away.
   */
  private BooleanSupplier checkBalance(AccountLogChecker log, int replica, String id) {
    SimulatedStandby standby = standbyOf(log, replica);
    List<ByteBuffer> responses = new ArrayList<>();
    standby.state.handleQuery(new MachineCall(id, "", Payload.NONE).encode(), responses::add);
    return () -> {
      for (ByteBuffer it : responses) {
        Payload value = it == null ? null : MachineReply.decode(it).value();
        String found = value == null ? null : CommandRecordingMachine.text(value);
        if (!Long.toString(log.balanceOf(id)).equals(found)) {
          throw new InvariantViolation(
              STATE_MACHINE_REPLICAS_AGREE,
              "node %s has %s for %s, but %s is committed"
                  .formatted(replica, found, id, log.balanceOf(id)));
        }
      }
      return !responses.isEmpty() || standbyOf(log, replica) != standby;
    };
  }
}
