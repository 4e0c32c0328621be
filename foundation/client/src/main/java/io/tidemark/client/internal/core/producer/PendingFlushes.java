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
  private record PendingFlush(long token, Deque<OutgoingBatch> batches) {
    boolean isDone() {
      while (!batches.isEmpty() && batches.peek().isCompleted()) {
        batches.poll();
      }
      return batches.isEmpty();
    }
  }

  private final List<PendingFlush> flushes = new ArrayList<>();

  /**
   * Registers a flush that completes when all of these batches have a result.
   *
   * @param incompleteBatches the batches to wait for
   */
  void add(long token, List<OutgoingBatch> incompleteBatches) {
    flushes.add(new PendingFlush(token, new ArrayDeque<>(incompleteBatches)));
  }

  boolean isAnyWaiting() {
    return !flushes.isEmpty();
  }

  /** Adds an effect for each flush that is now complete. */
  void completeFinished(List<ProducerEffect> effects) {
    for (Iterator<PendingFlush> iterator = flushes.iterator(); iterator.hasNext(); ) {
      PendingFlush flush = iterator.next();
      if (flush.isDone()) {
        iterator.remove();
        effects.add(new Flushed(flush.token()));
      }
    }
  }
}
