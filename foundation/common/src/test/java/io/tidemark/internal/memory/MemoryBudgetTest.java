package io.tidemark.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private final MemoryBudget budget = new MemoryBudget(10_000);

  @Test
  void an_owner_that_has_reached_its_memory_limit_leaves_room_for_other_owners() {
    MemoryAccount keys = budget.open(MemoryCategory.KEYS, "large");
    while (keys.hasRoom(10)) {
      keys.add(10);
    }

    assertFalse(budget.open(MemoryCategory.TIMERS, "large").hasRoom(10));
    assertTrue(budget.open(MemoryCategory.KEYS, "small").hasRoom(500));
  }

  @Test
  void the_limits_of_non_resident_categories_add_up_to_the_budget_minus_the_resident_data() {
    budget.open(MemoryCategory.KEYS, "a").set(4_000);

    assertEquals(
        6_000,
        Stream.of(MemoryCategory.values())
            .filter(it -> !it.isResident())
            .mapToLong(budget::limit)
            .sum());
  }

  @Test
  void an_idle_cache_and_a_busy_cache_converge_to_similar_shares_of_the_budget() {
    MemoryAccount idle = budget.open(MemoryCategory.MACHINES, "a");
    MemoryAccount busy = budget.open(MemoryCategory.MACHINES, "a");
    idle.set(2_000);
    for (int tick = 0; tick < 30; tick++) {
      busy.add(2_000);
      for (MemoryAccount each : List.of(busy, idle)) {
        while (each.isAboveShare()) {
          each.add(-1);
        }
      }
    }

    assertThat(busy.bytes()).isGreaterThan(900);
    assertThat(idle.bytes()).isGreaterThan(900);
    assertThat(budget.usedBytes(MemoryCategory.MACHINES)).isLessThan(2_000);
  }

  @Test
  void closing_an_account_releases_its_memory_and_ignores_later_changes() {
    MemoryAccount account = budget.open(MemoryCategory.READS, "a");
    account.add(5);
    account.close();
    account.add(-5);

    assertEquals(0, budget.usedBytes(MemoryCategory.READS));
    assertEquals(Map.of(), budget.usedBytesByOwner(MemoryCategory.READS));
  }

  @Test
  void work_above_the_limit_runs_alone_and_a_failure_frees_its_memory() {
    MemoryAdmissionQueue queue =
        new MemoryAdmissionQueue(budget.open(MemoryCategory.READS, "a"), Runnable::run);
    CompletableFuture<Integer> large = new CompletableFuture<>();
    queue.run(50_000, () -> large);
    var next = queue.run(1, () -> CompletableFuture.completedFuture(7)).toCompletableFuture();
    assertFalse(next.isDone());

    large.completeExceptionally(new IllegalStateException());

    assertEquals(7, next.getNow(0));
    assertEquals(0, budget.usedBytes(MemoryCategory.READS));
  }

  @Test
  void producer_state_at_its_limit_leaves_room_for_keys_and_shows_in_the_resident_ratio() {
    for (int topic = 0; topic < 50; topic++) {
      MemoryAccount producers = budget.open(MemoryCategory.PRODUCERS, "topic" + topic);
      while (producers.hasRoom(10)) {
        producers.add(10);
      }
    }

    assertTrue(budget.open(MemoryCategory.KEYS, "orders").hasRoom(3_000));
    assertThat(budget.residentRatio()).isNotNaN().isGreaterThan(0.9);
  }
}
