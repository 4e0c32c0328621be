package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Sink;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node with the least memory. {@code bench limits} has the full sizes. */
@Tag("long")
class NodeMemoryTest {
  @RegisterExtension
  static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode().withSettings("tidemark.memory = 16 MiB");

  private static ReplicatedMap<String> map(String name) {
    return ReplicatedMap.of(Machines.get(TIDEMARK.node(1)), name, String.class);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static void assertAllAreReadWithinTheLimit(String value) {
    var all = IntStream.range(0, 200).mapToObj(i -> map("large").get("k" + i)).toList();
    for (int i = 0; i < all.size(); i++) {
      assertEquals(value + i, await(all.get(i)).orElseThrow().value());
    }
    MemoryBudget memory = MemoryBudgetExtension.of(TIDEMARK.node(1));
    Awaitility.await()
        .until(
            () ->
                memory.usedBytes(MemoryCategory.MACHINES) <= memory.limit(MemoryCategory.MACHINES));
    assertThat(memory.usedBytes(MemoryCategory.MACHINES))
        .isGreaterThan(memory.limit(MemoryCategory.MACHINES) / 2);
  }

  @Test
  void a_replicated_map_larger_than_the_memory_budget_is_readable_before_and_after_a_restart() {
    String value = "x".repeat(90_000);
    for (int i = 0; i < 200; i++) {
      await(map("large").put("k" + i, value + i));
    }
    assertAllAreReadWithinTheLimit(value);

    TIDEMARK.stop(1);
    TIDEMARK.restart(1);

    assertEquals(
        IntStream.range(0, 200).mapToObj(it -> "k" + it).sorted().toList(),
        await(map("large").keys("k").runWith(Sink.seq(), TIDEMARK.node(1))));
    assertAllAreReadWithinTheLimit(value);
  }

  @Test
  void a_type_at_its_memory_limit_rejects_new_state_machines_but_not_updates_or_other_types() {
    await(map("full").put("old", "1"));
    MemoryAccount keys =
        MemoryBudgetExtension.of(TIDEMARK.node(1)).open(MemoryCategory.KEYS, map("full").topic());
    keys.set(keys.limit() * 9 / 10);

    Throwable rejection =
        assertThrows(CompletionException.class, () -> await(map("full").put("new", "1")))
            .getCause();
    assertEquals(ErrorCode.MEMORY_FULL, ((MachineException) rejection).error());
    await(map("full").put("old", "2"));
    await(map("other").put("new", "1"));

    keys.close();
    assertTrue(await(map("full").putIfAbsent("new", "1")).isPresent());
  }

  @Test
  void the_partitions_of_a_topic_share_one_memory_allowance() {
    TIDEMARK.createTopic("orders-2", 3);
    MemoryBudget memory = MemoryBudgetExtension.of(TIDEMARK.node(1));

    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(memory.usedBytesByOwner(MemoryCategory.PRODUCERS).keySet())
                    .filteredOn(owner -> owner.contains("orders"))
                    .containsExactly("orders-2"));
  }
}
