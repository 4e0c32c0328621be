package io.tidemark.replica;

import io.tidemark.log.ProducerStates;
import io.tidemark.record.RecordBatch;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides with which batch a producer may begin that the log does not know.
 *
 * <p>A sequence above 0 has two causes. The log may have forgotten the producer (KIP-360). Or the
 * batch has overtaken the producer's first batch during a change of leader. That first batch would
 * then be out of order until its producer gives up (KAFKA-15591).
 *
 * <p>A batch is refused only if an earlier one is certainly missing: the log knows all its
 * producers, or this leader has refused the earlier one. A needless error makes some clients lose
 * records.
 *
 * <p>Producers retry their batches in order. If the lowest refused sequence comes again, the
 * earlier ones are gone, for example with a deleted topic of the same name.
 */
final class FirstBatches {
  private static final int MAX_PRODUCERS = 1_000;

  private final Map<Long, Integer> lowestRefused = new LinkedHashMap<>();

  private static boolean isFirst(RecordBatch batch, ProducerStates producers) {
    return batch.hasProducerId()
        && !batch.isControl()
        && !producers.asMap().containsKey(batch.producerId());
  }

  /** The leader has refused the batch for another reason, and its producer will retry it. */
  void refused(RecordBatch batch, ProducerStates producers) {
    if (isFirst(batch, producers) && lowestRefused.size() < MAX_PRODUCERS) {
      lowestRefused.merge(batch.producerId(), batch.baseSequence(), Math::min);
    }
  }

  boolean admits(RecordBatch batch, ProducerStates producers) {
    if (!isFirst(batch, producers)) {
      return true;
    }
    long id = batch.producerId();
    Integer lowest = lowestRefused.get(id);
    if (batch.baseSequence() == 0
        || (lowest == null ? producers.isPartial() : lowest == batch.baseSequence())) {
      lowestRefused.remove(id);
      return true;
    }
    if (lowest == null && lowestRefused.size() == MAX_PRODUCERS) {
      // Otherwise so many producers could push each other out before their retries, without end.
      lowestRefused.remove(lowestRefused.keySet().iterator().next());
      return true;
    }
    lowestRefused.merge(id, batch.baseSequence(), Math::min);
    return false;
  }
}
