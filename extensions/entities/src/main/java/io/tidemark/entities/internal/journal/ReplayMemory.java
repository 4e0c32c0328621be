package io.tidemark.entities.internal.journal;

import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Lends memory to the recoveries of entities with long histories, so that they can keep the pages
 * that they pass on the way back to their first event, instead of reading these pages twice.
 *
 * <p>Invariant: a page is kept only while at most half of the node's memory for reads is in use, so
 * kept pages never keep a recovery from reading its next page.
 */
final class ReplayMemory {
  private final MemoryAccount memory;

  ReplayMemory(MemoryAccount memory) {
    this.memory = memory;
  }

  /** Runs a replay, and releases the memory of its kept pages when it has completed or failed. */
  <T> CompletionStage<T> run(
      EventReplay replay, Function<EventReplay, CompletionStage<T>> readPages) {
    AtomicLong reservedBytes = new AtomicLong();
    replay.keepingPages(
        bytes -> {
          if (memory.isScarce()) {
            return false;
          }
          memory.add(bytes);
          reservedBytes.addAndGet(bytes);
          return true;
        });
    return CompletableFuture.completedFuture(replay)
        .thenCompose(readPages)
        .whenComplete((_, _) -> memory.add(-reservedBytes.get()));
  }
}
