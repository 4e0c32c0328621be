package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.scenario.ExpectedStates.stateAfter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.simulation.CheckedMachineClient;
import io.tidemark.simulation.CheckedMachineClient.Call;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that overloaded state machines keep answering near their capacity, reject the excess
 * quickly, and treat clients fairly (rules M22 to M24). Virtual time makes the measurements
 * independent of the host's speed. The clients also check that commands run in order, and that no
 * rejected command has run.
 */
@Tag("long")
class OverloadScenariosTest {
  private static final String ID = "m0";

  /** The requests per second that the simulated handlers can process. */
  private static final int CAPACITY = 50;

  private final Simulation sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED_MACHINES);
  private CheckedMachineClient client;

  @BeforeEach
  void start() {
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    client = sim.machines.newClient('a');
    await(burst(1));
    runForMillis(2_000);
    sim.machines.handlerNanos = 1_000 * MS / CAPACITY;
  }

  @AfterEach
  void allReplicasAgree() {
    sim.machines.handlerNanos = 0;
    sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
    runForMillis(5_000);
    sim.machines.checkAfterRecovery();
    sim.machines.probe();
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    sim.machines.runUntil(() -> sim.now >= end);
  }

  private Call call(OperationKind kind) {
    return kind == OperationKind.COMMAND ? client.clear(ID) : client.read(kind, ID);
  }

  private List<Call> burst(int count) {
    return Stream.generate(() -> call(OperationKind.COMMAND)).limit(count).toList();
  }

  private List<Call> offer(OperationKind kind, int perSecond, int seconds) {
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < perSecond * seconds; i++) {
      sim.clients.after(i * 1_000 * MS / perSecond, "a call", () -> calls.add(call(kind)));
    }
    runForMillis(seconds * 1_000L);
    return calls;
  }

  private List<Call> await(List<Call> calls) {
    calls.forEach(it -> sim.machines.runUntil(it::isDone));
    return calls;
  }

  private long count(List<Call> calls, Predicate<Call> condition) {
    return await(calls).stream().filter(condition).count();
  }

  private void assertAtLeast(long min, List<Call> calls, Predicate<Call> condition) {
    long found = count(calls, condition);
    assertThat(found)
        .as("%s of %s; expected %s".formatted(found, calls.size(), min))
        .isGreaterThanOrEqualTo(min);
  }

  private SimulatedNode leader() {
    return sim.node(sim.invariants.image().partition(sim.machines.partition(0)).leader());
  }

  @ParameterizedTest
  @CsvSource({
    "COMMAND, 2, 2",
    "COMMAND, 10, 2",
    "COMMAND, 2, 30",
    "COMMAND, 10, 30",
    "READ, 10, 2"
  })
  void under_overload_throughput_stays_near_capacity_and_excess_requests_are_rejected_immediately(
      OperationKind kind, int factor, int timeout) {
    client.timeoutNanos = timeout * 1_000 * MS;
    List<Call> first = offer(kind, factor * CAPACITY, 6);
    List<Call> later = offer(kind, factor * CAPACITY, 3);
    runForMillis(1_500);

    assertEquals(1, count(List.of(call(kind)), it -> it.reply != null && it.tookNanos < 100 * MS));
    assertEquals(0, count(first, it -> it.outcomeUnknown));
    assertAtLeast(6 * CAPACITY * 8 / 10, first, it -> it.reply != null);
    assertAtLeast(3 * CAPACITY * 8 / 10, later, it -> it.reply != null);
    assertAtLeast(
        later.size(),
        later,
        it -> it.reply != null || it.error == ErrorCode.OVERLOADED && it.tookNanos == 0);
  }

  @Test
  void a_burst_that_can_finish_within_its_timeout_is_accepted_and_does_not_delay_other_clients() {
    client.timeoutNanos = 10_000 * MS;
    List<Call> burst = burst(8 * CAPACITY);
    runForMillis(500);
    CheckedMachineClient other = sim.machines.newClient('b');
    List<Call> others = List.of(other.read(OperationKind.READ, ID), other.append(ID));

    assertEquals(2, count(others, it -> it.reply != null && it.tookNanos < 300 * MS));
    assertEquals(0, count(burst, it -> it.reply == null));
  }

  @Test
  void a_command_that_times_out_in_the_queue_is_skipped_and_the_next_command_runs() {
    burst(CAPACITY);
    client.timeoutNanos = 300 * MS;
    Call late = client.append(ID);
    client.timeoutNanos = 30_000 * MS;
    Call next = await(List.of(client.append(ID))).get(0);

    assertNotNull(late.error);
    assertEquals(stateAfter(next), next.reply);
  }

  @Test
  void delayed_replies_and_a_failover_at_half_capacity_cause_no_overload_rejections() {
    sim.network.hold(SessionResponse.class::isInstance);
    List<Call> calls = offer(OperationKind.COMMAND, CAPACITY / 2, 5);
    sim.network.release();
    leader().crash();
    calls.addAll(offer(OperationKind.COMMAND, CAPACITY / 2, 8));

    assertEquals(0, count(calls, it -> it.reply == null));
  }

  @Test
  void overload_rejections_leave_no_unknown_outcome_when_replies_are_lost_and_the_leader_crashes() {
    List<Call> calls = offer(OperationKind.COMMAND, 4 * CAPACITY, 4);
    sim.network.hold(SessionResponse.class::isInstance);
    runForMillis(600);
    leader().crash();
    sim.network.held.clear();
    sim.network.release();

    assertAtLeast(1, calls, it -> it.error == ErrorCode.OVERLOADED && it.tookNanos > 0);
    assertFalse(calls.stream().anyMatch(it -> it.outcomeUnknown));
  }
}
