package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Messages between machines on three real nodes. */
@Tag("long")
class TransfersTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  record Pay(String to, String note) implements Command<Long, Boolean> {}

  record Credit(String note) implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Counted() {}

  private static final int MACHINES = 10;
  private static final int EACH = 100;
  private static final MachineType<Counted, Long> PAYEE =
      counter("payee")
          .onCommand(Credit.class, (n, it, e) -> e.persist(new Counted()).thenReply(now -> now));

  /** It counts only the results that come in order. */
  private static final MachineType<Counted, Long> PAYER =
      counter("payer")
          .onCommand(
              Pay.class,
              (n, it, e) ->
                  e.none().send(PAYEE, it.to(), new Credit(it.note())).thenReply(now -> true))
          .onResult(
              Credit.class,
              (n, sent, count, e) -> count == n + 1 ? e.persist(new Counted()) : e.none());

  private static MachineType<Counted, Long> counter(String name) {
    return MachineType.<Counted, Long>of(name, 0L)
        .withPartitions(3)
        .onQuery(Get.class, (n, it) -> n)
        .onEvent(Counted.class, (n, it) -> n + 1);
  }

  private static MachineSet<?, Long> everywhere(MachineType<?, Long> type) {
    Machines.get(TIDEMARK.node(2)).init(type);
    Machines.get(TIDEMARK.node(3)).init(type);
    return Machines.get(TIDEMARK.node(1)).init(type);
  }

  private static List<CompletionStage<Boolean>> pay(
      MachineSet<?, Long> payers, int each, String note) {
    return IntStream.range(0, MACHINES * each)
        .mapToObj(i -> payers.refFor("from" + i % MACHINES).ask(new Pay("to" + i % MACHINES, note)))
        .toList();
  }

  private static void awaitResults(MachineSet<?, Long> payers, long each) {
    for (int i = 0; i < MACHINES; i++) {
      var payer = payers.refFor("from" + i);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> await(payer.ask(new Get())), it -> it == each);
    }
  }

  @Test
  void
      large_messages_reach_a_type_that_starts_later_and_a_node_crash_duplicates_or_reorders_no_message() {
    MachineSet<?, Long> payers = everywhere(PAYER);
    pay(payers, 1, "x".repeat(300_000)).forEach(InProcessNodes::await);
    MachineSet<?, Long> payees = everywhere(PAYEE);
    awaitResults(payers, 1);

    await(pay(payers, EACH, "").get(0));
    TIDEMARK.kill(2);
    pay(payers, EACH, "").forEach(InProcessNodes::await);

    awaitResults(payers, 1 + 2 * EACH);
    for (int i = 0; i < MACHINES; i++) {
      assertEquals(1 + 2 * EACH, await(payees.refFor("to" + i).ask(new Get())));
    }
  }
}
