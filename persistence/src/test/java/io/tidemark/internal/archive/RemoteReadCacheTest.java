package io.tidemark.internal.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RemoteReadCacheTest {
  private static final long MIB = 1 << 20;

  private final Deque<Runnable> waiting = new ArrayDeque<>();
  private final RemoteReadCache cache =
      new RemoteReadCache(
          it -> CompletableFuture.supplyAsync(it, waiting::add),
          new MemoryBudget(22 * MIB).open(MemoryCategory.ARCHIVE, "cache"));

  private CompletableFuture<String> get(String key) {
    return cache.get(key, () -> key, it -> MIB);
  }

  @Test
  void a_retry_after_a_cancelled_read_shares_the_read_that_is_still_running() {
    get("a").thenApply(it -> it).cancel(true);
    CompletableFuture<String> again = get("a");

    assertEquals(1, waiting.size());
    waiting.poll().run();
    assertEquals("a", again.getNow(null));
  }

  @Test
  void the_result_that_was_used_least_recently_is_evicted() {
    for (String key : List.of("a", "b", "a", "c")) {
      get(key);
      waiting.forEach(Runnable::run);
      waiting.clear();
    }

    assertTrue(get("a").isDone());
    assertFalse(get("b").isDone());
  }

  @Test
  void a_failed_read_is_not_cached() {
    CompletableFuture<String> failed =
        cache.get(
            "a",
            () -> {
              throw ObjectStoreException.missing("a");
            },
            it -> 0);
    waiting.poll().run();

    assertTrue(failed.isCompletedExceptionally());
    assertFalse(get("a").isDone());
  }

  @Test
  void a_retried_uncached_read_shares_the_running_read_and_the_result_is_not_cached() {
    List<CompletableFuture<Object>> started = new ArrayList<>();
    var slow =
        new RemoteReadCache(
            read -> {
              started.add(new CompletableFuture<>());
              return started.get(started.size() - 1);
            },
            MemoryBudget.unlimited().open(MemoryCategory.ARCHIVE, "cache"));
    slow.getUncached("search", () -> 1).cancel(false);
    CompletableFuture<Integer> retry = slow.getUncached("search", () -> 1);

    started.get(0).complete(1);

    assertThat(retry).isCompletedWithValue(1);
    assertThat(slow.getUncached("search", () -> 2)).isNotDone();
  }
}
