package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.Simulation.US;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.internal.core.session.SessionCore;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.simulation.ClientSessionTimer;
import io.tidemark.simulation.MachineChecker;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.model.CommandVerb;
import io.tidemark.simulation.plan.SimulationProfile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that requests to state machines are batched into few log appends without costing additional
 * network round trips (rule M25). Latency is measured in virtual time, in which a flush takes 0.1
 * to 1.1 ms, so the results do not depend on the host's speed.
 */
@Tag("long")
class RoundTripCountTest {
  private static final int OUTSIDE = 0;

  private final long seed = Long.getLong("tidemark.rounds.seed", Seeds.ofThisRun() % 1_000_000);
  private final Random random = new Random(seed);
  private final List<Long> latencies = new ArrayList<>();
  private Simulation sim;
  private PartitionId partition;
  private int leader;
  private int appends;

  private final class Caller implements SessionCore.Port {
    private final int node;
    private final SessionCore core;
    private final ClientSessionTimer timer = new ClientSessionTimer();
    private long busyUntil;

    Caller(int node) {
      this.node = node;
      this.core =
          new SessionCore(
              new SessionCore.Setup(
                  MachineChecker.TOPIC, node == OUTSIDE ? -1 : node, 1, 60_000 * MS),
              this);
    }

    void call(OperationKind kind, Runnable then) {
      long began = sim.now;
      SessionOperation.Callback callback =
          new SessionOperation.Callback() {
            @Override
            public void onReply(ByteBuffer reply, long position) {
              latencies.add(sim.now - began);
              // The callers return one by one, as from one thread.
              busyUntil = Math.max(busyUntil, sim.now) + 2 * US;
              sim.clients.after(busyUntil - sim.now, "a caller returns", then);
            }

            @Override
            public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
              throw new AssertionError(reason);
            }
          };
      // The state rejects it, so the log stays small. The reply is committed like any other.
      ByteBuffer body =
          new MachineCall(
                  "m0",
                  /* idempotencyKey= */ "",
                  CommandRecordingMachine.payload(
                      CommandVerb.APPEND_IF_VERSION_2_IS_ACTIVE.format(/* tag= */ "x")))
              .encode();
      core.submit(new SessionOperation(kind, count -> 0, body, 0, 30_000 * MS, callback), sim.now);
      flush();
    }

    void keepInFlight(int calls) {
      for (int i = 0; i < calls; i++) {
        call(OperationKind.COMMAND, () -> keepInFlight(1));
      }
    }

    void callAtRandom(OperationKind kind, long meanGap) {
      call(kind, () -> {});
      sim.clients.after(
          (long) (random.nextExponential() * meanGap), "a call", () -> callAtRandom(kind, meanGap));
    }

    private void flush() {
      core.flush(sim.now);
      timer.set(sim, core, this::flush);
    }

    @Override
    public void send(int broker, long requestId, SessionRequest request) {
      sim.sendToReplica(
          node,
          broker,
          request,
          response -> {
            core.handleResponse(requestId, (SessionResponse) response, sim.now);
            flush();
          });
    }

    @Override
    public void requestMetadata() {
      sim.clients.describe(
          MachineChecker.TOPIC,
          it ->
              core.handleMetadata(
                  new SessionCore.MetadataResponse(
                      it.error(), it.topicId(), it.maxBatchBytes(), it.partitions()),
                  sim.now));
    }

    @Override
    public void updateSeenOffset(int index, int partitions, long position) {}
  }

  /**
   * Starts a cluster with this round-trip time on all links. Each message takes another 50 to 60
   * µs.
   */
  private void start(int roundTripMs) {
    System.out.println("tidemark.rounds.seed=" + seed);
    // Some shapes of a cluster fetch only one batch at a time.
    for (long topologySeed = 1;
        sim == null || sim.topology.replication().fetchMaxBytes() == 1;
        topologySeed++) {
      sim = Simulation.of(topologySeed, SimulationProfile.SCRIPTED_MACHINES);
    }
    sim.network.jitter = 10 * US;
    for (int one = 0; one <= 3; one++) {
      for (int other = 0; other < one; other++) {
        sim.network.setLatency(one, other, roundTripMs * MS / 2);
      }
    }
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    partition = sim.machines.partition(0);
    sim.machines.runUntil(sim.machines.newClient('a').append("m0")::isDone);
    runForMillis(2_000);
    leader = sim.invariants.image().partition(partition).leader();
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    sim.machines.runUntil(() -> sim.now >= end);
  }

  /** Warms up for the given time, and then measures for the same time. */
  private void measure(long millis) {
    runForMillis(millis);
    latencies.clear();
    sim.network.hold(
        it -> {
          if (it instanceof ProduceRequest) {
            appends++;
          }
          return false;
        });
    runForMillis(millis);
    Collections.sort(latencies);
    System.out.printf(
        Locale.ROOT,
        "%d calls, %d appends, p50 %.2f ms, p99 %.2f ms%n",
        latencies.size(),
        appends,
        percentileMs(50),
        percentileMs(99));
  }

  private double percentileMs(int percent) {
    return (double) latencies.get(latencies.size() * percent / 100) / MS;
  }

  private void assertMedianAtMost(double millis) {
    assertThat(percentileMs(50))
        .as(percentileMs(50) + " ms; expected at most " + millis)
        .isLessThanOrEqualTo(millis);
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "3, 0", "16, 0", "3, 2"})
  void on_a_fast_network_an_append_batches_on_average_at_least_200_of_256_concurrent_commands(
      int sessions, int flushMs) {
    start(0);
    sim.nodes().forEach(it -> it.flushNanos = flushMs * MS);
    for (int i = 0; i < sessions; i++) {
      new Caller(i % 4).keepInFlight(256 / sessions);
    }
    measure(100 + 100L * flushMs);
    assertThat(latencies.size() / appends)
        .as(latencies.size() / appends + " commands")
        .isGreaterThanOrEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 20})
  void with_256_commands_in_flight_the_median_latency_is_two_round_trips(int roundTripMs) {
    start(roundTripMs);
    new Caller(OUTSIDE).keepInFlight(256);
    measure(40L * roundTripMs);
    assertMedianAtMost(2.1 * roundTripMs + 2);
  }

  @ParameterizedTest
  @CsvSource({"2, COMMAND", "20, COMMAND", "2, READ", "20, READ"})
  void with_random_arrivals_the_median_latency_of_commands_and_reads_is_two_round_trips(
      int roundTripMs, OperationKind kind) {
    start(roundTripMs);
    new Caller(OUTSIDE).callAtRandom(kind, 300 * US);
    measure(200 + 15L * roundTripMs);
    assertMedianAtMost(2.1 * roundTripMs + 2);
  }

  @Test
  void commands_sent_from_the_leaders_node_have_a_median_latency_of_one_round_trip() {
    start(20);
    new Caller(leader).callAtRandom(OperationKind.COMMAND, 500 * US);
    measure(400);
    assertMedianAtMost(23);
  }

  @Test
  void batching_keeps_the_median_latency_low_for_random_arrivals_on_a_fast_network() {
    start(0);
    new Caller(OUTSIDE).callAtRandom(OperationKind.COMMAND, 100 * US);
    measure(300);
    assertMedianAtMost(2.2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  void sequential_commands_of_a_single_client_have_no_batching_delay(int roundTripMs) {
    start(roundTripMs);
    new Caller(OUTSIDE).keepInFlight(1);
    measure(100 + 40L * roundTripMs);
    assertThat(percentileMs(99))
        .as(percentileMs(99) + " ms")
        .isLessThanOrEqualTo(2 * roundTripMs + 1.35);
  }

  @ParameterizedTest
  @CsvSource({"READ", "READ_LOCAL"})
  void
      a_command_plus_a_query_takes_at_most_50_percent_longer_from_a_followers_node_than_from_the_leaders(
          OperationKind kind) {
    start(0);
    long onLeader = timeOfPairs(new Caller(leader), kind);
    long onFollower = timeOfPairs(new Caller(leader % 3 + 1), kind);
    assertThat((double) onFollower)
        .as(onFollower + " ns against " + onLeader)
        .isLessThanOrEqualTo(1.5 * onLeader);
  }

  /** Such a request could remove a busy follower from the ISR, and local reads do not need it. */
  @Test
  void local_reads_send_no_request_to_confirm_the_leader_epoch() {
    start(0);
    List<Object> sent = new ArrayList<>();
    sim.network.hold(it -> !sent.add(it));

    timeOfPairs(new Caller(leader % 3 + 1), OperationKind.READ_LOCAL);

    assertThat(sent).noneMatch(ConfirmEpochRequest.class::isInstance);
  }

  private long timeOfPairs(Caller caller, OperationKind kind) {
    long began = sim.now;
    for (int i = 0; i < 100; i++) {
      latencies.clear();
      caller.call(OperationKind.COMMAND, () -> caller.call(kind, () -> {}));
      sim.machines.runUntil(() -> latencies.size() == 2);
    }
    return sim.now - began;
  }
}
