package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.EXTERNAL_CALLS_HAVE_ONE_OUTCOME;
import static io.tidemark.simulation.engine.ClusterInvariant.MESSAGES_ARE_NOT_LOST;
import static io.tidemark.simulation.engine.ClusterInvariant.PENDING_WORK_FINISHES;
import static io.tidemark.simulation.engine.ClusterInvariant.STATE_MACHINE_REPLICAS_AGREE;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.lists.ListPage;
import io.tidemark.machines.internal.core.messaging.SimMachines.Work;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tests messages between state machines, and their calls to external services, by simulating bank
 * accounts ({@link AccountMachine}) that transfer money and charge cards. This class starts the
 * clients, plays the unreliable payment service, and has {@link TransferHistory} check the logs
 * after every step.
 *
 * <p>The service must never be called before the request is committed, or during a restore. After
 * the faults end, no message or call may stay pending, and no money may have been lost or created.
 */
public final class TransferChecker implements Workload {
  static final List<String> TOPICS =
      AccountMachine.TYPES.stream().map(it -> TopicName.MACHINES + it).toList();
  public static final String COVERAGE =
      "posting-RECEIPT posting-CHARGED posting-ANNUL posting-CANCEL poison-CREDIT poison-RECEIPT"
          + " poison-CHARGED poison-ANNUL message-parked message-discarded account-deleted"
          + " posting-DECLINED posting-BOUNCED call-retried call-discarded"
          + " attempt-failed attempt-hung foreign-delivery-INVALID_REQUEST money-counted";

  private static final char FIRST_NAME = 'A';

  /** The parked messages and calls that the operator has asked to discard. */
  final Set<Work> discards = new HashSet<>();

  /** The calls to which the service has replied. */
  final Set<AccountPosting> callsWithResponse = new HashSet<>();

  public boolean serviceResponds = true;

  /** The least time that the service takes. */
  public long serviceNanos;

  public int attempts;

  private final Simulation sim;
  private TransferHistory history;
  private TransferClient client;
  private char nextName = FIRST_NAME;

  /**
   * The name of the first client whose messages are checked. A forced recovery may have lost or
   * repeated the messages of earlier clients (E5).
   */
  private char firstCheckedClient = FIRST_NAME;

  private boolean wasRecovered;

  /**
   * A violation that was found during an external call. It is thrown after the step, because the
   * runtime catches all exceptions of a call.
   */
  private InvariantViolation deferredViolation;

  TransferChecker(Simulation sim) {
    this.sim = sim;
  }

  void inherit(TransferChecker source) {
    nextName = source.nextName;
    firstCheckedClient = source.firstCheckedClient;
    discards.addAll(source.discards);
    callsWithResponse.addAll(source.callsWithResponse);
  }

  @Override
  public void start(SeededRandom random) {
    client().start(random);
  }

  public TransferClient client() {
    client = client == null ? new TransferClient(sim, nextName++) : client;
    return client;
  }

  @Override
  public void recordsMayBeLost(Predicate<String> topics) {
    if (TOPICS.stream().noneMatch(topics) || client == null) {
      return;
    }
    client().stop();
    client = null;
    wasRecovered = true;
    firstCheckedClient = nextName;
    history = null;
    sim.clients.whenDecided(
        TOPICS,
        () -> {
          sim.coverage.count("transfers-after-possible-loss");
          start(sim.random);
        });
  }

  boolean isChecked(AccountPosting it) {
    return it.tag().charAt(0) >= firstCheckedClient;
  }

  public PartitionId partitionOf(String id) {
    String topic = TopicName.MACHINES + AccountMachine.typeOf(id);
    return new PartitionId(
        sim.clients.topicId(topic),
        MachineCall.partitionOf(id, sim.topology.topic(topic).partitions()));
  }

  public TransferHistory history() {
    if (history == null) {
      Stream<PartitionId> partitions =
          AccountMachine.IDS.stream().map(this::partitionOf).distinct();
      history = new TransferHistory(sim, partitions.map(this::newLog).toList());
    }
    return history.update();
  }

  private AccountLogChecker newLog(PartitionId id) {
    LogOracle log = sim.invariants.partition(id).oracle();
    log.onRestart = () -> history = null;
    return new AccountLogChecker(id, log);
  }

  /** Checks the logs after every step, and thus in every state that a backup could capture. */
  @Override
  public void checkStep() {
    history();
    if (deferredViolation != null) {
      throw deferredViolation;
    }
  }

  /**
   * Plays the external service, which is sometimes slow, fails or hangs until fault injection ends.
   */
  void attempt(
      SimulatedNode node, AccountPosting call, UUID id, BiConsumer<Payload, Throwable> outcome) {
    attempts++;
    if (isChecked(call) && !history().hasRun(call)) {
      deferredViolation =
          new InvariantViolation(
              EXTERNAL_CALLS_HAVE_ONE_OUTCOME,
              "%s calls '%s' before its commit".formatted(node, call));
    } else if (isChecked(call) && !history().calls.hasId(call, id)) {
      deferredViolation =
          new InvariantViolation(
              EXTERNAL_CALLS_HAVE_ONE_OUTCOME,
              "%s calls '%s' with another ID".formatted(node, call));
    } else if (!wasRecovered && sim.invariants.image().backups().pausesSideEffects()) {
      // A forced recovery may lose the end of a restore, which old nodes still know.
      deferredViolation =
          new InvariantViolation(
              EXTERNAL_CALLS_HAVE_ONE_OUTCOME,
              "%s calls '%s' during a restore".formatted(node, call));
    }
    boolean isDegraded = !sim.faults.isHealed();
    if (!serviceResponds || isDegraded && call.verb() == Verb.CHARGE && sim.random.happens(0.005)) {
      sim.coverage.count("attempt-hung");
      return;
    }
    node.after(
        serviceNanos + sim.random.below((isDegraded && sim.random.happens(0.4) ? 500 : 10) * MS),
        VirtualTimeScheduler.Kind.LOCAL,
        call,
        () -> {
          if (isDegraded && sim.random.happens(0.25)) {
            sim.coverage.count("attempt-failed");
            outcome.accept(
                null,
                sim.random.happens(0.2)
                    ? new IllegalArgumentException("the card is invalid")
                    : new IllegalStateException("the service is down"));
          } else {
            callsWithResponse.add(call);
            outcome.accept(call.then(Verb.CHARGED).payload(), null);
          }
        });
  }

  private PartitionState stateOf(AccountLogChecker log) {
    return sim.invariants.image().partition(log.partition);
  }

  /**
   * Returns whether all partitions of the accounts have leaders. {@link LivenessChecker} decides
   * whether a partition may stay without a leader.
   */
  private boolean allHaveLeaders() {
    return history().logs.stream()
        .map(this::stateOf)
        .allMatch(it -> it != null && it.leader() >= 0);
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
    } else if (!history.pendingWork().isEmpty() || client != null && client.pendingRequests() > 0) {
      return "commands are open, or this work: " + history.pendingWork();
    }
    for (AccountLogChecker log : history.logs) {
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
    return it.messages().pending() != 0
        || it.messages().parked() != 0
        || it.calls().pending() != 0
        || it.timers() != 0
        || it.parked() != 0;
  }

  /**
   * Checks that a message gets through between every two partitions, and that each can make an
   * external call.
   */
  @Override
  public void probe() {
    if (!allHaveLeaders()) {
      return;
    }
    // An old client's session may have ended, which fails its next commands.
    client().stop();
    client = null;
    client().timeoutNanos = sim.recoveryTimeoutNanos();
    List<String> ids = history.logs.stream().map(it -> idsIn(it).get(0)).toList();
    List<AccountPosting> results = new ArrayList<>();
    for (String id : ids) {
      results.add(client.post(Verb.CHARGE, id, "probe").then(Verb.CHARGED));
      ids.forEach(other -> results.add(client.post(Verb.PAY, id, other).then(Verb.RECEIPT)));
    }
    results.forEach(this::await);
  }

  public void await(AccountPosting it) {
    String missing = "'%s' never runs".formatted(it);
    sim.await(PENDING_WORK_FINISHES, () -> history().hasRun(it) ? null : missing);
  }

  private List<String> idsIn(AccountLogChecker log) {
    return AccountMachine.IDS.stream().filter(it -> partitionOf(it).equals(log.partition)).toList();
  }

  /**
   * Checks that each replica has the committed lists and balances, and that no money was lost or
   * created.
   */
  @Override
  public void checkAfterRecovery() {
    sim.await(PENDING_WORK_FINISHES, this::describePending);
    if (!allHaveLeaders()) {
      return;
    }
    long money = history.discardedMoney;
    List<BooleanSupplier> reads = new ArrayList<>();
    for (AccountLogChecker log : history.logs) {
      money += idsIn(log).stream().mapToLong(log::balanceOf).sum();
      for (int replica : stateOf(log).replicas()) {
        checkLists(log, standbyOf(log, replica));
        idsIn(log).forEach(id -> reads.add(checkBalance(log, replica, id)));
      }
    }
    reads.forEach(
        it ->
            sim.await(
                PENDING_WORK_FINISHES, () -> it.getAsBoolean() ? null : "an account never loads"));
    if (firstCheckedClient == FIRST_NAME) {
      sim.coverage.count("money-counted");
      if (money != 0) {
        throw new InvariantViolation(
            MESSAGES_ARE_NOT_LOST, "the accounts and the discarded messages add up to " + money);
      }
    }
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
