package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.machines.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Calls on real nodes and threads. */
@Tag("long")
class OutsideCallsTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  record Place() implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Charge() implements ExternalCall<Long> {}

  record Mail() implements ExternalCall<Long> {}

  record Added(long n) {}

  private static final int LIMIT = 2;
  private static final List<String> IDS = IntStream.range(0, 60).mapToObj(it -> "o" + it).toList();
  private static final MachineType<Added, Long> ORDER =
      MachineType.<Added, Long>of("order", 0L)
          .withPartitions(6)
          .onCommand(
              Place.class,
              (sum, it, e) -> e.none().call(new Charge()).call(new Mail()).thenReply(now -> now))
          .onResult(Charge.class, (sum, it, n, e) -> e.persist(new Added(n)))
          .onResult(Mail.class, (sum, it, n, e) -> e.persist(new Added(n)))
          .onQuery(Get.class, (sum, get) -> sum)
          .onEvent(Added.class, (sum, added) -> sum + added.n());

  private final CompletableFuture<Long> bank = new CompletableFuture<>();
  private final List<Integer> chargingNodes = new CopyOnWriteArrayList<>();

  private MachineSet<?, Long> start(int node) {
    ExternalCalls calls =
        ExternalCalls.on(
                Charge.class,
                RetryPolicy.defaults().withConcurrency(LIMIT),
                it -> completedFuture(charge(node)))
            .on(Mail.class, it -> completedFuture(1L));
    return Machines.get(TIDEMARK.node(node)).init(ORDER, calls);
  }

  private long charge(int node) {
    chargingNodes.add(node);
    return bank.join();
  }

  private static void awaitAll(MachineSet<?, Long> orders, long sum) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> IDS.forEach(id -> assertEquals(sum, await(orders.refFor(id).ask(new Get())))));
  }

  @Test
  void
      blocking_external_calls_respect_the_per_node_limit_and_each_result_is_applied_once_after_a_crash() {
    List<MachineSet<?, Long>> nodes = List.of(start(1), start(2), start(3));
    IDS.forEach(id -> await(nodes.get(0).refFor(id).ask(new Place())));
    awaitAll(nodes.get(0), 1);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                !chargingNodes.isEmpty()
                    && chargingNodes.size() == LIMIT * chargingNodes.stream().distinct().count());

    int killed = chargingNodes.get(0);
    TIDEMARK.kill(killed);
    bank.complete(100L);

    awaitAll(nodes.get(killed % 3), 101);
  }

  @Test
  void a_graceful_shutdown_commits_the_result_of_a_running_call() {
    String busyHost = "akka.coordinated-shutdown.phases.service-requests-done.timeout = 40 s";
    try (TidemarkTestKit single = TidemarkTestKit.singleNode().withSettings(busyHost).start()) {
      List<String> attempts = new CopyOnWriteArrayList<>();
      ExternalCalls calls =
          ExternalCalls.on(
                  Charge.class,
                  (call, attempt) -> {
                    attempts.add(attempt.callId());
                    return bank;
                  })
              .on(Mail.class, it -> completedFuture(1L));
      await(Machines.get(single.node(1)).init(ORDER, calls).refFor("o").ask(new Place()));
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !attempts.isEmpty());
      CoordinatedShutdown.get(single.node(1))
          .addTask(
              CoordinatedShutdown.PhaseServiceUnbind(),
              "slow-bank",
              () -> {
                bank.completeOnTimeout(100L, 1, TimeUnit.SECONDS);
                return completedFuture(Done.done());
              });

      single.stop(1);
      single.restart(1);

      MachineRef<Long> order = Machines.get(single.node(1)).init(ORDER, calls).refFor("o");
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> await(order.ask(new Get())) == 101);
      assertEquals(1, attempts.size());
    }
  }

  @Test
  void init_rejects_a_type_with_a_handler_for_a_call_that_has_no_function() {
    MachineType<Added, Long> type =
        MachineType.<Added, Long>of("incomplete", 0L)
            .onResult(Charge.class, (sum, call, result, effects) -> effects.none())
            .onFailure(Mail.class, (sum, call, failure, effects) -> effects.none());
    ExternalCalls.Chain onlyCharge = ExternalCalls.on(Charge.class, call -> bank);
    try (TidemarkTestKit single = TidemarkTestKit.singleNode().start()) {
      Machines machines = Machines.get(single.node(1));

      assertThatIllegalArgumentException()
          .isThrownBy(() -> machines.init(type))
          .withMessageContaining("'incomplete' has handlers for the external calls [Charge, Mail]");
      assertThatIllegalArgumentException()
          .isThrownBy(() -> machines.init(type, onlyCharge))
          .withMessageContaining("external calls [Mail]");
      machines.init(type, onlyCharge.on(Mail.class, call -> bank));
    }
  }
}
