package io.tidemark.entities.internal.query;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link SortedIds} of one request for a page of persistence IDs for the next request, so
 * that paging through all IDs does not scan the journal once for each page.
 *
 * <p>Invariant: one request at a time has the kept IDs. Concurrent requests neither wait for it nor
 * get memory beyond their own page. This class is thread-safe.
 */
final class SortedIdsCache {
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

  /** The IDs may use the node's memory for reads, divided by this. */
  private static final int MEMORY_DIVISOR = 4;

  /**
   * What one request may use.
   *
   * @param ids the IDs of an earlier request, or null if there are none
   * @param maxBytes the memory for IDs that only later requests need
   */
  record Loan(@Nullable SortedIds ids, long maxBytes) {}

  private final ActorSystem<?> system;
  private @Nullable MemoryAccount memory;
  private @Nullable SortedIds kept;
  private @Nullable Loan activeLoan;
  private @Nullable Cancellable expiry;

  SortedIdsCache(ActorSystem<?> system) {
    this.system = system;
  }

  /** Hands out the kept IDs, if no other request has them. Pass the result to {@link #giveBack}. */
  synchronized Loan borrow() {
    if (activeLoan != null) {
      return new Loan(null, 0);
    }
    if (expiry != null) {
      expiry.cancel();
    }
    if (memory == null) {
      memory = MemoryBudgetExtension.of(system).open(MemoryCategory.READS, "persistence IDs");
    }
    activeLoan = new Loan(kept, memory.limit() / MEMORY_DIVISOR);
    kept = null;
    return activeLoan;
  }

  /**
   * Ends a loan, unless it has already ended.
   *
   * @param ids the IDs to keep, or null if the request has not completed them
   */
  @SuppressWarnings("ReferenceEquality") // Two loans can have equal components.
  synchronized void giveBack(Loan loan, @Nullable SortedIds ids) {
    if (loan != activeLoan || memory == null) {
      return;
    }
    activeLoan = null;
    memory.set(0);
    if (ids != null && ids.bytes() <= loan.maxBytes() && memory.hasRoom(ids.bytes())) {
      kept = ids;
      memory.set(ids.bytes());
      expiry =
          system
              .scheduler()
              .scheduleOnce(IDLE_TIMEOUT, this::dropIfIdle, system.executionContext());
    } else {
      dropIfIdle();
    }
  }

  private synchronized void dropIfIdle() {
    if (activeLoan == null && memory != null) {
      kept = null;
      memory.close();
      memory = null;
    }
  }
}
