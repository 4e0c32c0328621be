package io.tidemark.internal.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.ArrayDeque;
import java.util.Deque;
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
  void a_reader_that_comes_back_joins_the_running_read() {
    get("a").thenApply(it -> it).cancel(true);
    CompletableFuture<String> again = get("a");

    assertEquals(1, waiting.size());
    waiting.poll().run();
    assertEquals("a", again.getNow(null));
  }

  @Test
  void the_result_that_was_used_least_recently_is_evicted() {
    for (String key : "a b a c".split(" ")) {
      get(key);
      waiting.forEach(Runnable::run);
      waiting.clear();
    }

    assertTrue(get("a").isDone());
    assertFalse(get("b").isDone());
  }

  @Test
  void a_failure_is_not_kept() {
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
}
