package io.tidemark.replica;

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
 * <p>So such a batch is refused once. Producers retry their batches in order. If the lowest refused
 * sequence comes again, there is no earlier one.
 */
final class FirstBatches {
  private static final int MAX_PRODUCERS = 1_000;

  private final Map<Long, Integer> lowestRefused = new LinkedHashMap<>();

  boolean admits(RecordBatch batch) {
    long id = batch.producerId();
    Integer lowest = lowestRefused.get(id);
    if (batch.baseSequence() == 0 || lowest != null && lowest == batch.baseSequence()) {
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
