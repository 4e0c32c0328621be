package io.tidemark.client.internal.core.producer;

import io.tidemark.client.internal.core.producer.ProducerEffect.Flushed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Tracks a producer's {@code flush} calls until their records have results. Each flush waits only
 * for the batches that existed when it started, so it completes even if the application keeps
 * sending.
 */
final class PendingFlushes {
  private record Waiting(long token, Deque<OutgoingBatch> batches) {
    boolean isDone() {
      while (!batches.isEmpty() && batches.peek().isSettled()) {
        batches.poll();
      }
      return batches.isEmpty();
    }
  }

  private final List<Waiting> waiting = new ArrayList<>();

  /**
   * Registers a flush that completes when all of these batches have a result.
   *
   * @param unsettled the batches to wait for
   */
  void add(long token, List<OutgoingBatch> unsettled) {
    waiting.add(new Waiting(token, new ArrayDeque<>(unsettled)));
  }

  boolean isAnyWaiting() {
    return !waiting.isEmpty();
  }

  /** Adds an effect for each flush that is now complete. */
  void settle(List<ProducerEffect> effects) {
    for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
      Waiting flush = all.next();
      if (flush.isDone()) {
        all.remove();
        effects.add(new Flushed(flush.token()));
      }
    }
  }
}
