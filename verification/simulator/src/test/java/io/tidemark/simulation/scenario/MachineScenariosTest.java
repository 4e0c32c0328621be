package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.scenario.ExpectedStates.firedTimerOf;
import static io.tidemark.simulation.scenario.ExpectedStates.stateAfter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.simulation.CheckedMachineClient;
import io.tidemark.simulation.CheckedMachineClient.Call;
import io.tidemark.simulation.MachineChecker;
import io.tidemark.simulation.SimulatedCheckpoints;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.SimulatedStandby;
import io.tidemark.simulation.SimulatedWallClocks;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.plan.SimulationProfile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests replicated state machines with scripted faults on three simulated nodes, such as a lost
 * reply followed by the leader's crash. Every result is checked against the committed log.
 */
@Tag("long")
class MachineScenariosTest {
  private static final String ID = "m0";
  private static final String OTHER_ID = "m1";
  private static final String THIRD_ID = "m2";
  private static final String TIMER_KEY = "t";
  private static final String IDEMPOTENCY_KEY = "k";
  private static final String OTHER_IDEMPOTENCY_KEY = "l";
  private static final int ARGUMENT = 0;
  private static final int OTHER_ARGUMENT = 1;

  /** The record key under which a partition's log stores the idempotency keys. */
  private static final ByteBuffer IDEMPOTENCY_RECORD_KEY = ByteBuffer.wrap(new byte[] {0, 'i', 0});

  private Simulation sim;
  private CheckedMachineClient client;
  private PartitionId partition;

  /** The command that the state machine {@link #ID} has already run when a test begins. */
  private Call initial;

  private void start(Consumer<MachineChecker> settings) {
    sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED_MACHINES);
    settings.accept(sim.machines);
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    partition = sim.machines.partition(0);
    client = sim.machines.newClient('a');
    initial = await(client.append(ID));
    runForMillis(2_000);
  }

  private void start() {
    start(machines -> {});
  }

  private Call await(Call call) {
    sim.machines.runUntil(call::isDone);
    return call;
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    sim.machines.runUntil(() -> sim.now >= end);
  }

  private PartitionState partitionState() {
    return sim.invariants.image().partition(partition);
  }

  private SimulatedNode leader() {
    return sim.node(partitionState().leader());
  }

  private SimulatedNode follower() {
    return sim.node(
        partitionState().replicas().stream()
            .filter(it -> it != partitionState().leader())
            .findFirst()
            .orElseThrow());
  }

  private String committedState() {
    return sim.machines.history(ID).stateOf(ID);
  }

  private MachinesStatus statusOn(SimulatedNode node) {
    return (MachinesStatus) node.broker().standby(partition).status.state();
  }

  /** Runs this many commands one after the other, and returns them. */
  private List<Call> appendMany(CheckedMachineClient client, int count) {
    List<Call> commands = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      commands.add(await(client.append(ID)));
    }
    return commands;
  }

  /**
   * Waits for a command, and checks that its reply shows exactly the earlier commands and then the
   * command itself.
   */
  private void assertRunsAfter(List<Call> earlier, Call command) {
    assertEquals(stateAfter(earlier) + stateAfter(command), await(command).reply);
  }

  /** Waits for a command, and checks that it has run on an empty state. */
  private void assertRunsFirst(Call command) {
    assertRunsAfter(List.of(), command);
  }

  /** Waits until the committed state consists of exactly these commands. */
  private void awaitCommitted(Call... commands) {
    String expected = stateAfter(commands);
    sim.machines.runUntil(() -> committedState().equals(expected));
  }

  /**
   * Holds back the fetches with which standbys read their logs. Replication continues, and a fetch
   * that is already waiting still gets its response.
   */
  private void holdStandbysBack() {
    sim.network.hold(
        it -> it instanceof FetchRequest fetch && fetch.fetcher() instanceof Fetcher.Consumer);
  }

  private void loseReplies() {
    sim.network.hold(SessionResponse.class::isInstance);
  }

  /**
   * Drops the held messages and stops holding. It first lets replies in progress be sent, so that
   * they are lost, too.
   */
  private void dropHeld() {
    runForMillis(20);
    sim.network.held.clear();
    sim.network.release();
  }

  private void compact(SimulatedNode node) {
    runForMillis(1_200);
    List<ReplicaResponse> done = new ArrayList<>();
    sim.sendToReplica(
        CLIENT_ENDPOINT, node.id, new CompactRequest(partition, ANY_LEADER_EPOCH), done::add);
    sim.machines.runUntil(() -> !done.isEmpty());
    assertEquals(ErrorCode.NONE, done.get(0).error());
  }

  private void restart(SimulatedNode node) {
    node.crash();
    node.start();
    runForMillis(3_000);
  }

  /**
   * Compacts all logs, and restarts one node after the other without its checkpoint. Each node thus
   * loses any leadership, and reloads its state machines from a compacted log.
   */
  private void compactAndRestartAll() {
    sim.nodes().forEach(this::compact);
    for (SimulatedNode node : sim.nodes()) {
      node.log(partition).checkpoint = null;
      restart(node);
    }
  }

  @AfterEach
  void allReplicasAgree() {
    dropHeld();
    sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
    runForMillis(5_000);
    sim.machines.checkAfterRecovery();
    sim.machines.probe();
  }

  @Test
  void
      a_read_position_beyond_the_log_end_does_not_block_and_a_session_id_beyond_it_is_rejected_as_expired() {
    start();
    long beyondLogEnd = 1_000;
    for (OperationKind kind :
        List.of(OperationKind.READ, OperationKind.READ_LOCAL, OperationKind.WATCH)) {
      assertEquals(
          committedState(), await(client.readAt(kind, ID, beyondLogEnd)).reply, kind.name());
    }

    List<ReplicaResponse> responses = new ArrayList<>();
    SessionRequest lost =
        new RunCommands(
            partition,
            /* session= */ beyondLogEnd,
            /* secret= */ 1,
            /* firstSequence= */ 0,
            /* acknowledgedBelow= */ 0,
            CommandTimeouts.UNLIMITED,
            LengthPrefixedList.EMPTY);
    sim.sendToReplica(CLIENT_ENDPOINT, leader().id, lost, responses::add);
    sim.machines.runUntil(() -> !responses.isEmpty());
    assertEquals(ErrorCode.SESSION_EXPIRED, responses.get(0).error());
  }

  @Test
  void m01_a_command_runs_once_when_its_reply_is_lost_and_the_leader_crashes() {
    start();
    loseReplies();
    Call call = client.append(ID);
    awaitCommitted(initial, call);

    leader().crash();
    dropHeld();

    assertRunsAfter(List.of(initial), call);
    assertRunsAfter(List.of(initial, call), client.append(ID));
  }

  @Test
  void
      m02_retried_commands_get_their_stored_replies_after_a_snapshot_compaction_and_a_rolling_restart() {
    start();
    loseReplies();
    Call first = client.append(ID);
    Call second = client.append(ID);
    awaitCommitted(initial, first, second);
    client.pausedUntil = Long.MAX_VALUE;
    dropHeld();
    appendMany(sim.machines.newClient('b'), 10);
    assertThat(statusOn(leader()).snapshots()).isGreaterThan(0);

    compactAndRestartAll();
    client.pausedUntil = 0;

    assertRunsAfter(List.of(initial), first);
    assertRunsAfter(List.of(initial, first), second);
  }

  @Test
  void pipelined_commands_stay_in_order_when_one_append_is_rejected_for_too_few_in_sync_replicas() {
    start(
        machines -> {
          machines.settings = MachineSettings.DEFAULT;
          sim.network.setLatency(1, 2, 10 * MS);
          sim.network.setLatency(1, 3, 10 * MS);
        });
    // Appends overlap only if their usual duration is that of the network, which the first one,
    // during the cluster's start, need not have shown.
    for (int i = 0; i < 20; i++) {
      await(client.append("other"));
    }
    sim.network.hold(ProduceRequest.class::isInstance);
    List<Call> calls = new ArrayList<>();
    while (calls.size() < 3) {
      calls.add(client.append(ID));
      sim.machines.runUntil(() -> sim.network.held.size() == calls.size());
    }
    // The followers miss the first append, so the second one finds too few in sync.
    sim.network.hold(
        it ->
            it instanceof ProduceRequest
                || it instanceof FetchRequest fetch && fetch.partition().equals(partition));
    sim.network.held.remove(0).run();
    sim.machines.runUntil(() -> partitionState().isr().size() == 1);
    runForMillis(200);
    sim.network.held.remove(0).run();
    sim.network.hold(ProduceRequest.class::isInstance);
    sim.machines.runUntil(() -> partitionState().isr().size() == 3);
    runForMillis(200);
    sim.network.release();

    assertRunsAfter(List.of(initial, calls.get(0), calls.get(1)), calls.get(2));
  }

  @Test
  void
      m03_a_leader_deposed_during_a_process_pause_neither_serves_a_stale_read_nor_rejects_a_command_based_on_stale_state() {
    start();
    SimulatedNode old = leader();
    CheckedMachineClient reader = sim.machines.newClient('r', old.id);
    await(reader.read(OperationKind.READ, ID));
    await(client.throwInHandler(ID));
    old.pausedUntil = sim.now + 3_000 * MS;
    sim.network.isolate(old.id, 5_000 * MS);
    client.pausedUntil = old.pausedUntil - MS;
    reader.pausedUntil = client.pausedUntil;
    sim.machines.runUntil(() -> leader() != old);
    Call onNewLeader = await(sim.machines.newClient('b').append(ID));
    sim.machines.runUntil(() -> sim.now >= client.pausedUntil);

    // The old leader's state would reject this command, and the true one does not.
    Call command = client.appendOrReject(ID);
    Call read = reader.read(OperationKind.READ, ID);

    assertRunsAfter(List.of(initial, onNewLeader), command);
    assertThat(await(read).reply).startsWith(stateAfter(initial, onNewLeader));
    runForMillis(6_000);
  }

  @Test
  void a_linearizable_read_on_a_lagging_follower_waits_until_all_committed_commands_are_applied() {
    start();
    CheckedMachineClient reader = sim.machines.newClient('r', follower().id);
    await(reader.read(OperationKind.READ, ID));
    holdStandbysBack();
    List<Call> unapplied = appendMany(client, 3);

    Call read = reader.read(OperationKind.READ, ID);
    runForMillis(100);
    sim.network.release();

    assertEquals(stateAfter(initial) + stateAfter(unapplied), await(read).reply);
  }

  @Test
  void a_new_leader_runs_commands_only_after_applying_all_records_of_earlier_leader_epochs() {
    start();
    holdStandbysBack();
    List<Call> unapplied = appendMany(client, 3);
    SimulatedNode old = leader();

    old.crash();
    Call call = sim.machines.newClient('b').append(ID);
    Call retried = client.append(ID);
    runForMillis(3_000);
    sim.network.release();
    old.start();

    await(call);
    await(retried);
    runForMillis(3_000);

    String beforeFailover = stateAfter(initial) + stateAfter(unapplied);
    assertThat(call.reply).startsWith(beforeFailover);
    assertThat(retried.reply).startsWith(beforeFailover);
  }

  @Test
  void
      a_query_that_waits_for_a_passivated_state_machine_to_load_never_sees_a_partly_applied_command() {
    start(machines -> machines.settings = machines.settings.withMaxInMemory(1));
    await(client.append(OTHER_ID));
    await(client.append(ID));
    CheckedMachineClient reader = sim.machines.newClient('r');
    await(reader.read(OperationKind.READ_LOCAL, ID));
    sim.network.hold(it -> it instanceof ProduceRequest || it instanceof ReadStreamRequest);
    // The first command passivates the state machine while the second command is uncommitted.
    client.append(THIRD_ID);
    runForMillis(20);
    Call both = client.appendTwoEvents(ID);
    runForMillis(20);
    sim.network.held.remove(0).run();
    runForMillis(20);

    Call read = reader.read(OperationKind.READ_LOCAL, ID);
    runForMillis(20);
    sim.network.held.remove(0).run();

    assertEquals(await(both).reply, await(read).reply);
    sim.network.release();
  }

  @Test
  void
      m04_a_rejected_command_retried_after_a_later_command_and_a_failover_gets_the_original_rejection() {
    start();
    loseReplies();
    Call rejected = client.appendOrReject(ID);
    Call next = client.append(ID);
    awaitCommitted(initial, next);

    leader().crash();
    dropHeld();

    assertEquals(
        CommandRecordingMachine.REJECTION_PREFIX + stateAfter(initial), await(rejected).reply);
    assertRunsAfter(List.of(initial), next);
  }

  @Test
  void
      m05_a_retry_after_session_expiry_fails_with_an_unknown_outcome_and_does_not_run_the_command_again() {
    start(machines -> machines.sessionNanos = 2_000 * MS);
    loseReplies();
    Call call = client.append(ID);
    awaitCommitted(initial, call);
    client.pausedUntil = sim.now + 3_000 * MS;
    dropHeld();

    assertEquals(ErrorCode.SESSION_EXPIRED, await(call).error);
    assertTrue(call.outcomeUnknown);
    assertRunsAfter(List.of(initial, call), client.append(ID));
  }

  @Test
  void a_command_sent_after_the_idle_session_has_expired_runs_in_a_new_session() {
    start(machines -> machines.sessionNanos = 2_000 * MS);
    client.pausedUntil = sim.now + 3_000 * MS;
    runForMillis(3_000);
    assertEquals(0, leader().broker().standby(partition).status.sessions());

    assertRunsAfter(List.of(initial), client.append(ID));
  }

  private static boolean hasSnapshotChunk(Object message) {
    return message instanceof ProduceRequest it
        && RecordBatch.at(it.batches(), 0).records().stream()
            .flatMap(record -> record.headers().stream())
            .anyMatch(header -> header.key().endsWith("snapshot") && header.value().get(0) == 'e');
  }

  @Test
  void m06_no_event_is_lost_when_the_leader_crashes_between_two_chunks_of_a_snapshot() {
    start(machines -> machines.settings = machines.settings.withSnapshots(400, 6));
    sim.network.hold(MachineScenariosTest::hasSnapshotChunk);
    while (sim.network.held.isEmpty()) {
      client.append(ID);
      runForMillis(100);
    }
    SimulatedNode old = leader();

    old.crash();
    dropHeld();
    old.start();
    runForMillis(3_000);
    compactAndRestartAll();

    assertEquals(0, sim.nodes().stream().mapToLong(it -> statusOn(it).snapshots()).sum());
  }

  @Test
  void
      m07_a_wiped_replica_never_serves_partly_loaded_state_while_it_catches_up_during_compaction() {
    start(MachineChecker::fetchOneBatchAtATime);
    appendMany(client, 30);
    sim.nodes().forEach(this::compact);
    SimulatedNode empty = follower();
    CheckedMachineClient reader = sim.machines.newClient('r', empty.id);

    empty.crash();
    empty.deleteLog(partition);
    empty.start();
    for (int i = 0; i < 100; i++) {
      client.appendTwoEvents(ID);
      reader.read(OperationKind.READ_LOCAL, ID);
      sim.nodes()
          .forEach(
              it ->
                  sim.sendToReplica(
                      CLIENT_ENDPOINT,
                      it.id,
                      new CompactRequest(partition, ANY_LEADER_EPOCH),
                      any -> {}));
      runForMillis(30);
    }

    assertThat(empty.log(partition).state().compaction().highWatermark()).isGreaterThan(0);
  }

  @Test
  void an_isolated_replica_reloads_its_state_if_compaction_removed_a_tombstone_that_it_missed() {
    start();
    SimulatedNode isolated = follower();
    sim.network.isolate(isolated.id, 15_000 * MS);
    await(client.clear(ID));
    for (int i = 0; i < 3; i++) {
      compact(leader());
    }
    assertThat(leader().log(partition).state().compaction().range().tombstonesRemovedBelow())
        .isGreaterThan(0);

    runForMillis(20_000);
  }

  @Test
  void m08_a_timer_that_is_due_during_a_failover_fires_once_and_never_early() {
    start();
    long started = sim.now;
    Call timer = await(client.startTimer(ID, TIMER_KEY, /* delayMs= */ 500));
    runForMillis(450);

    leader().crash();
    sim.machines.runUntil(() -> committedState().endsWith(firedTimerOf(timer)));

    assertThat(sim.now - started).isGreaterThanOrEqualTo(500 * MS);
    sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
    compactAndRestartAll();
    assertEquals(stateAfter(initial, timer) + firedTimerOf(timer), committedState());
  }

  @Test
  void a_timer_recreates_its_deleted_state_machine_although_the_memory_budget_is_exhausted() {
    start();
    Call timer = await(client.startTimer(ID, TIMER_KEY, /* delayMs= */ 500));
    await(client.clear(ID));
    var others = leader().broker().standby(partition).host.openMemoryAccount(MemoryCategory.TIMERS);
    others.set(1L << 50);

    runForMillis(1_000);

    assertEquals(firedTimerOf(timer), committedState());
    others.close();
  }

  @Test
  void timers_of_passivated_state_machines_fire_after_compaction_and_a_rolling_restart() {
    start(machines -> machines.settings = machines.settings.withMaxInMemory(1));
    List<Call> timers = new ArrayList<>();
    // Each state machine gets 15 timer keys, so the last ten timers replace earlier ones.
    for (int i = 0; i < 40; i++) {
      String id = i % 2 == 0 ? ID : OTHER_ID;
      timers.add(
          await(client.startWallClockTimer(id, TIMER_KEY + (i % 30), /* delayMs= */ 30_000)));
    }
    compactAndRestartAll();
    sim.machines.runUntil(() -> statusOn(leader()).timers() == 30);

    runForMillis(30_000);

    assertEquals(0, statusOn(leader()).timers());
    assertThat(timers).filteredOn(timer -> hasFired(timer)).hasSize(15);
  }

  /**
   * Returns whether the timer that this command started has fired in the state machine {@link #ID}.
   */
  private boolean hasFired(Call timer) {
    return committedState().contains(firedTimerOf(timer));
  }

  private void restartAll() {
    sim.nodes().forEach(SimulatedNode::crash);
    sim.nodes().forEach(SimulatedNode::start);
    runForMillis(4_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_timers_delay_neither_resets_nor_ends_early_across_failovers_and_cluster_restarts(
      boolean allRestart) {
    start();
    long started = sim.now;
    Call timer = await(client.startTimer(ID, TIMER_KEY, /* delayMs= */ 12_000));
    while (!hasFired(timer)) {
      assertThat(sim.now - started)
          .as("the delay starts again")
          .isLessThan((allRestart ? 36_000 : 16_000) * MS);
      if (allRestart) {
        restartAll();
      } else {
        restart(leader());
      }
    }
    assertThat(sim.now - started).isGreaterThanOrEqualTo(12_000 * MS);
  }

  @Test
  void
      a_failing_timer_is_retried_with_backoff_and_still_fires_after_compaction_and_a_rolling_restart() {
    start();
    Call timer = await(client.startFailingTimer(ID, TIMER_KEY, /* failForMs= */ 25_000));
    runForMillis(10_000);
    sim.machines.runUntil(() -> statusOn(leader()).parked() == 1);
    assertEquals(4, statusOn(leader()).oldestParked().get(0).attempts());
    compactAndRestartAll();
    sim.machines.runUntil(() -> hasFired(timer));
    runForMillis(1_000);
    assertEquals(0, statusOn(leader()).parked());
  }

  @Test
  void a_failing_timer_is_no_longer_retried_after_its_state_machine_replaces_it() {
    start();
    Call failing = await(client.startFailingTimer(ID, TIMER_KEY, /* failForMs= */ 2_000));
    sim.machines.runUntil(() -> statusOn(leader()).parked() == 1);
    Call replacement = await(client.startTimer(ID, TIMER_KEY, /* delayMs= */ 5_000));
    runForMillis(4_000);
    assertEquals(0, statusOn(leader()).parked());
    assertEquals(stateAfter(initial, failing, replacement), committedState());
  }

  /**
   * Shifts each node's clock in turn, so that both the leader and the controller are affected at
   * some point. Checks that timers and idempotency keys still follow the true time.
   */
  private void assertOneWrongClockIsTolerated(long days) {
    start();
    await(client.startWallClockTimer(ID, /* timerKey= */ "far", /* delayMs= */ 3_600_000));
    String paid = await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT)).reply;
    for (SimulatedNode node : sim.nodes()) {
      sim.clocks.set(node, days * SimulatedWallClocks.DAY_MS, 14_000 * MS);
      runForMillis(6_000);
      restartAll();
      String soon =
          await(client.startWallClockTimer(OTHER_ID, /* timerKey= */ "soon", /* delayMs= */ 1_000))
              .reply;
      runForMillis(1_500);
      assertNotEquals(soon, sim.machines.history(OTHER_ID).stateOf(OTHER_ID));
      runForMillis(4_000);
    }
    assertEquals(paid, await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT)).reply);
    assertEquals(paid, committedState());
  }

  @Test
  void one_nodes_clock_being_days_ahead_fires_no_timer_early_and_expires_no_idempotency_key() {
    assertOneWrongClockIsTolerated(2);
  }

  @Test
  void one_nodes_clock_being_days_behind_delays_no_timer() {
    assertOneWrongClockIsTolerated(-2);
  }

  @Test
  void
      reusing_an_idempotency_key_for_a_different_command_is_rejected_before_the_commit_and_after_restarts() {
    start();
    Call first = client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT);
    assertEquals(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        await(client.appendOnce(ID, IDEMPOTENCY_KEY, OTHER_ARGUMENT)).error);
    compactAndRestartAll();
    assertEquals(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        await(client.appendOnce(ID, IDEMPOTENCY_KEY, OTHER_ARGUMENT)).error);
    assertEquals(first.reply, await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT)).reply);
  }

  @Test
  void
      idempotency_keys_with_colliding_hashes_keep_their_own_replies_after_compaction_and_restarts() {
    start(machines -> machines.settings = machines.settings.withKeyHashBits(0));
    String first = await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT)).reply;
    String second = await(client.appendOnce(ID, OTHER_IDEMPOTENCY_KEY, ARGUMENT)).reply;
    compactAndRestartAll();
    assertEquals(first, await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT)).reply);
    assertEquals(second, await(client.appendOnce(ID, OTHER_IDEMPOTENCY_KEY, ARGUMENT)).reply);
  }

  @Test
  void idempotency_keys_are_removed_from_the_log_only_after_they_expire() {
    start(MachineChecker::expireKeysSoon);
    await(client.appendOnce(ID, IDEMPOTENCY_KEY, ARGUMENT));
    runForMillis(1_800);
    String young = await(client.appendOnce(ID, OTHER_IDEMPOTENCY_KEY, ARGUMENT)).reply;
    assertEquals(2, keysInLog());
    runForMillis(700);
    assertEquals(young, await(client.appendOnce(ID, OTHER_IDEMPOTENCY_KEY, ARGUMENT)).reply);
    assertEquals(null, await(client.appendOnce(ID, IDEMPOTENCY_KEY, OTHER_ARGUMENT)).error);
    runForMillis(4_000);
    compact(leader());
    assertEquals(0, keysInLog());
  }

  private long keysInLog() {
    long keys = 0;
    for (long next = 0; next < sim.machines.history(ID).end(); ) {
      List<ReplicaResponse> responses = new ArrayList<>();
      sim.sendToReplica(
          CLIENT_ENDPOINT,
          leader().id,
          FetchRequest.forConsumer(
              partition, ANY_LEADER_EPOCH, next, /* maxWaitMs= */ 0, /* maxBytes= */ 1 << 20),
          responses::add);
      sim.machines.runUntil(() -> !responses.isEmpty());
      for (RecordBatch batch : RecordBatches.parse(((FetchResponse) responses.get(0)).records())) {
        keys +=
            batch.records().stream()
                .filter(it -> it.key().equals(IDEMPOTENCY_RECORD_KEY) && it.value() != null)
                .count();
        next = batch.nextOffset();
      }
    }
    return keys;
  }

  private void upgrade(SimulatedNode node) {
    sim.machines.versions.put(node.id, 2);
    restart(node);
  }

  @Test
  void
      m09_a_replica_with_old_code_that_cannot_decode_an_event_still_serves_the_other_state_machines() {
    start(machines -> machines.settings = MachineSettings.DEFAULT);
    SimulatedNode old = sim.node(partitionState().replicas().get(1));
    List<SimulatedNode> others = sim.nodes().stream().filter(it -> it != old).toList();
    others.forEach(this::upgrade);
    sim.machines.runUntil(() -> leader() != old);
    Call inVersion2 = await(client.appendInVersion2(ID));
    runForMillis(1_000);
    assertThat(statusOn(old).problems().get(ID)).contains("only version 2");
    assertEquals(
        stateAfter(initial, inVersion2),
        await(sim.machines.newClient('r', old.id).read(OperationKind.READ_LOCAL, ID)).reply);

    // The controller prefers the upgraded follower, so only a reassignment makes the old node lead.
    SimulatedNode first = leader();
    first.broker().leave();
    sim.machines.runUntil(() -> leader() != first);
    assertNotEquals(old, leader());
    sim.machines.runUntil(() -> !first.isUp() || partitionState().isr().size() == 2);
    runForMillis(5_000);
    reassign(List.of(old.id));
    sim.machines.runUntil(() -> partitionState().leader() == old.id);
    runForMillis(1_000);

    Call failed = await(client.append(ID));
    assertEquals(ErrorCode.MACHINE_UNAVAILABLE, failed.error);
    assertRunsFirst(client.append(OTHER_ID));
    upgrade(old);
    assertRunsAfter(List.of(initial, inVersion2), client.append(ID));
  }

  private SimulatedNode replica(int index) {
    return sim.node(partitionState().replicas().get(index));
  }

  private void rollBack(SimulatedNode node) {
    sim.machines.versions.put(node.id, 1);
    restart(node);
  }

  private void assertLeaderStays() {
    int epoch = partitionState().leaderEpoch();
    runForMillis(15_000);
    assertEquals(epoch, partitionState().leaderEpoch());
  }

  @Test
  void a_command_that_the_leader_cannot_decode_moves_leadership_once_to_the_upgraded_replica() {
    start();
    upgrade(replica(2));
    int epoch = partitionState().leaderEpoch();

    Call newer = client.appendInVersion2(ID);
    client.clear(ID);

    assertRunsAfter(List.of(initial), newer);
    assertEquals(replica(2), leader());
    assertEquals(epoch + 1, partitionState().leaderEpoch());
    assertLeaderStays();
  }

  @Test
  void commands_that_no_replica_can_decode_fail_fast_except_for_the_first_after_a_follower_crash() {
    start();
    int epoch = partitionState().leaderEpoch();
    long began = sim.now;
    assertEquals(ErrorCode.HANDLER_FAILED, await(client.appendInVersion2(ID)).error);
    assertThat(sim.now - began).isLessThan(200 * MS);

    follower().crash();
    await(client.appendInVersion2(ID));
    began = sim.now;

    assertEquals(ErrorCode.HANDLER_FAILED, await(client.appendInVersion2(ID)).error);
    assertThat(sim.now - began).isLessThan(200 * MS);
    assertEquals(epoch, partitionState().leaderEpoch());
  }

  @Test
  void
      a_leader_with_old_code_that_cannot_load_a_state_machine_hands_over_leadership_without_failing_requests() {
    start(machines -> machines.settings = MachineSettings.DEFAULT.withMaxInMemory(1));
    await(client.append(OTHER_ID));
    upgrade(replica(1));
    upgrade(replica(2));
    Call inVersion2 = await(client.appendInVersion2(ID));
    // Let the old node store its high watermark, or it would treat the event as new after its
    // restart.
    runForMillis(6_000);
    // The state machine is passivated before the new event, so the restart does not decode it.
    restart(replica(0));
    sim.machines.runUntil(() -> leader() == replica(0));
    assertEquals(0, statusOn(replica(0)).unavailable());

    Call read = sim.machines.newClient('r').read(OperationKind.READ, ID);

    assertRunsAfter(List.of(initial, inVersion2), client.append(ID));
    assertThat(await(read).reply).startsWith(stateAfter(initial, inVersion2));
    await(client.append(OTHER_ID));
    assertLeaderStays();
    assertEquals(1, statusOn(replica(0)).unavailable());
    sim.nodes().forEach(this::upgrade);
  }

  @Test
  void
      a_rolled_back_node_leads_only_after_a_full_rollback_and_only_state_machines_with_new_events_then_fail() {
    start();
    sim.nodes().forEach(this::upgrade);
    rollBack(replica(0));
    assertNotEquals(replica(0), leader());
    assertLeaderStays();
    Call inVersion2 = await(client.appendIfVersion2IsActive(ID));

    rollBack(replica(1));
    rollBack(replica(2));
    sim.machines.runUntil(() -> leader() == replica(0));

    assertEquals(ErrorCode.MACHINE_UNAVAILABLE, await(client.clear(ID)).error);
    assertEquals(
        CommandRecordingMachine.REJECTION_PREFIX,
        await(client.appendIfVersion2IsActive(OTHER_ID)).reply);
    assertRunsFirst(client.append(OTHER_ID));
    assertLeaderStays();
    upgrade(replica(2));
    assertRunsAfter(List.of(initial, inVersion2), client.append(ID));
    sim.nodes().forEach(this::upgrade);
  }

  @Test
  void
      the_active_code_version_rises_only_when_all_replicas_are_upgraded_and_survives_compaction_and_crashes() {
    start();
    sim.nodes().subList(0, 2).forEach(this::upgrade);
    assertThat(await(client.appendIfVersion2IsActive(ID)).reply)
        .startsWith(CommandRecordingMachine.REJECTION_PREFIX);

    upgrade(sim.node(3));
    Call inVersion2 = client.appendIfVersion2IsActive(ID);
    assertRunsAfter(List.of(initial), inVersion2);

    sim.nodes().forEach(this::compact);
    follower().crash();
    leader().crash();
    sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
    assertRunsAfter(List.of(initial, inVersion2), client.appendIfVersion2IsActive(ID));
  }

  @Test
  void m11_leadership_returns_to_the_preferred_replica_only_after_it_has_loaded_its_state() {
    start();
    SimulatedNode preferred = sim.node(partitionState().replicas().get(0));
    preferred.crash();
    sim.machines.runUntil(() -> partitionState().leader() >= 0 && leader() != preferred);
    await(client.append(ID));

    holdStandbysBack();
    preferred.start();
    sim.machines.runUntil(() -> partitionState().isr().size() == 3);
    runForMillis(5_000);
    assertNotEquals(preferred, leader());

    sim.network.release();
    sim.machines.runUntil(() -> leader() == preferred);
  }

  private void reassign(List<Integer> replicas) {
    sim.clients.sendToController(
        new ControllerRequest.AlterPartitionReassignment(MachineChecker.TOPIC, 0, replicas),
        any -> {});
  }

  @Test
  void a_reassignment_keeps_serving_commands_until_the_new_replica_has_loaded() {
    start();
    SimulatedNode old = leader();
    SimulatedNode successor = follower();
    reassign(List.of(old.id));
    sim.machines.runUntil(() -> successor.log(partition) == null);
    runForMillis(2_000);

    holdStandbysBack();
    reassign(List.of(successor.id));
    sim.machines.runUntil(() -> partitionState().isr().contains(successor.id));
    runForMillis(5_000);

    assertEquals(old, leader());
    assertRunsAfter(List.of(initial), client.append(ID));
    sim.network.release();
    sim.machines.runUntil(() -> partitionState().replicas().equals(List.of(successor.id)));
  }

  /**
   * Sends concurrent fetches to a leader whose disk reads take 20 s, and returns their error codes.
   * Fetches of the same size can share a read, and a fetch is queued for at most 30 s.
   */
  private List<ErrorCode> fetchFromSlowDisk(int fetches, int differentSizes) {
    start();
    appendMany(client, 10);
    runForMillis(500);
    SimulatedNode slow = leader();
    slow.readNanos = 20_000 * MS;
    List<ErrorCode> results = new ArrayList<>();
    for (int i = 0; i < fetches; i++) {
      var fetch =
          FetchRequest.forConsumer(
              partition,
              ANY_LEADER_EPOCH,
              /* offset= */ 0,
              /* maxWaitMs= */ 0,
              /* maxBytes= */ 1 + (i % differentSizes));
      sim.sendToReplica(CLIENT_ENDPOINT, slow.id, fetch, response -> results.add(response.error()));
    }
    sim.machines.runUntil(() -> results.size() == fetches);
    slow.readNanos = 0;
    return results;
  }

  @Test
  void fetches_that_time_out_while_queued_for_a_slow_disk_are_not_served() {
    assertThat(fetchFromSlowDisk(/* fetches= */ 20, /* differentSizes= */ 20))
        .filteredOn(ErrorCode.NONE::equals)
        .hasSize(16);
  }

  @Test
  void at_most_1000_identical_fetches_share_one_read_from_a_slow_disk() {
    assertThat(fetchFromSlowDisk(/* fetches= */ 1_010, /* differentSizes= */ 1))
        .filteredOn(ErrorCode.NONE::equals)
        .hasSize(1_000);
  }

  @Test
  void idle_standbys_tick_once_a_second_and_a_distant_timer_is_still_on_time() {
    start();
    Call timer = await(client.startWallClockTimer(ID, TIMER_KEY, /* delayMs= */ 10_300));
    long due = sim.now + 10_300 * MS;
    runForMillis(2_000);
    List<SimulatedStandby> all =
        sim.nodes().stream().map(it -> it.broker().standby(partition)).toList();
    all.forEach(it -> it.ticks = 0);

    runForMillis(5_000);
    all.forEach(it -> assertThat(it.ticks).as(it.ticks + " ticks").isLessThanOrEqualTo(6));

    sim.machines.runUntil(() -> committedState().endsWith(firedTimerOf(timer)));
    assertThat(sim.now - due).isLessThan(100 * MS);
  }

  @Test
  void a_single_command_causes_one_log_append_and_a_read_causes_no_append() {
    start(machines -> machines.settings = MachineSettings.DEFAULT);
    int before = leader().log(partition).batches().size();

    await(client.startTimer(ID, TIMER_KEY, /* delayMs= */ 1));
    assertEquals(before + 1, leader().log(partition).batches().size());
    runForMillis(1_000);
    await(client.read(OperationKind.READ, ID));
    assertEquals(before + 2, leader().log(partition).batches().size());
  }

  private void startWithoutPeriodicCheckpoints() {
    start(machines -> machines.checkpointBytes = Long.MAX_VALUE);
  }

  private StateCheckpoint checkpointOn(SimulatedNode node) {
    node.broker().standby(partition).prepareStop();
    runForMillis(300);
    return node.broker().standby(partition).checkpoints.read().orElseThrow();
  }

  @Test
  void compaction_renews_the_checkpoints_of_leaders_and_followers() {
    startWithoutPeriodicCheckpoints();
    sim.nodes().forEach(this::checkpointOn);
    await(client.clear(ID));
    for (int i = 0; i < 3; i++) {
      sim.nodes().forEach(this::compact);
      runForMillis(4_000);
    }

    for (SimulatedNode node : sim.nodes()) {
      long offset =
          node.broker().standby(partition).checkpoints.read().orElseThrow().origin().offset();
      assertThat(offset)
          .as("%s keeps a checkpoint with erased data", node)
          .isGreaterThanOrEqualTo(node.log(partition).state().compaction().highWatermark());
    }
    for (SimulatedNode node : sim.nodes()) {
      restart(node);
      assertEquals(false, node.broker().standby(partition).hasReadWholeLog);
    }
  }

  /**
   * Restarts a follower with a checkpoint whose content does not match its log. Only the changed
   * origin can tell the follower not to use that checkpoint.
   */
  private void restartWithForeignCheckpoint(UnaryOperator<StateCheckpoint.Origin> change) {
    startWithoutPeriodicCheckpoints();
    SimulatedNode node = follower();
    StateCheckpoint content = checkpointOn(node);
    appendMany(client, 2);
    runForMillis(500);
    StateCheckpoint.Origin origin = change.apply(checkpointOn(node).origin());
    node.broker()
        .standby(partition)
        .checkpoints
        .write(SimulatedCheckpoints.withOrigin(content, origin));
    restart(node);
  }

  @Test
  void a_checkpoint_of_another_log_is_not_used() {
    restartWithForeignCheckpoint(
        it -> new StateCheckpoint.Origin("other", it.schema(), it.offset(), it.leaderEpoch()));
  }

  @Test
  void a_checkpoint_that_is_ahead_of_the_log_is_not_used() {
    restartWithForeignCheckpoint(
        it -> new StateCheckpoint.Origin(it.log(), it.schema(), it.offset() + 2, it.leaderEpoch()));

    sim.machines.runUntil(() -> follower().broker().standby(partition).hasReadWholeLog);
  }

  @Test
  void a_replica_is_not_loaded_until_it_has_checked_the_events_after_its_checkpoint() {
    start(
        machines -> {
          machines.settings = MachineSettings.DEFAULT;
          machines.checkpointBytes = Long.MAX_VALUE;
        });
    SimulatedNode node = follower();
    checkpointOn(node);
    appendMany(client, 2);
    runForMillis(6_000);

    sim.network.hold(ReadStreamRequest.class::isInstance);
    restart(node);
    checkpointOn(node);
    restart(node);

    SimulatedStandby standby = node.broker().standby(partition);
    assertThat(standby.status.loaded()).isFalse();
    sim.network.release();
    sim.machines.runUntil(() -> standby.status.loaded());
  }

  @Test
  void a_checkpoint_whose_leader_epoch_differs_from_the_log_is_not_used() {
    restartWithForeignCheckpoint(
        it -> new StateCheckpoint.Origin(it.log(), it.schema(), it.offset(), it.leaderEpoch() + 1));
  }

  private void startWithVersion2() {
    start(machines -> List.of(1, 2, 3).forEach(it -> machines.versions.put(it, 2)));
  }

  private void restartAndRequireUnreadable(SimulatedNode node) {
    restart(node);
    assertEquals(1, statusOn(node).unavailable(), node + " has not noticed what it cannot read");
  }

  @Test
  void a_checkpoint_does_not_hide_unreadable_state_machines_after_a_rollback() {
    startWithVersion2();
    SimulatedNode node = follower();
    await(client.appendInVersion2(ID));
    runForMillis(500);
    checkpointOn(node);
    sim.machines.versions.put(node.id, 1);
    restartAndRequireUnreadable(node);
    sim.machines.versions.put(node.id, 2);
    restart(node);
  }

  @Test
  void
      older_code_notices_undecodable_events_after_its_checkpoint_and_records_that_in_the_next_checkpoint() {
    startWithVersion2();
    SimulatedNode node = follower();
    sim.machines.versions.put(node.id, 1);
    sim.machines.checkpointBytes = Long.MAX_VALUE;
    restart(node);
    checkpointOn(node);
    await(client.appendInVersion2(ID));
    runForMillis(500);

    restartAndRequireUnreadable(node);
    checkpointOn(node);
    restartAndRequireUnreadable(node);

    assertEquals(false, node.broker().standby(partition).hasReadWholeLog);
    sim.machines.versions.put(node.id, 2);
    restart(node);
  }
}
