package io.tidemark.simulation.model;

import io.tidemark.internal.record.RecordBatch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Remembers all batches of one simulated partition as their leaders originally wrote them. Replicas
 * compact their logs at different times, so their stored bytes cannot be compared directly. The
 * simulator uses this class to map each replica's log back to the original batches, and compares
 * those.
 */
public final class UncompactedBatches {
  /** By leader epoch and base offset. One epoch has only one batch at an offset. */
  private final Map<Integer, TreeMap<Long, RecordBatch>> epochs = new HashMap<>();

  public UncompactedBatches copy() {
    UncompactedBatches copy = new UncompactedBatches();
    epochs.forEach((epoch, known) -> copy.epochs.put(epoch, new TreeMap<>(known)));
    return copy;
  }

  /**
   * Remembers a batch unless its offsets are already known for its leader epoch. The leader writes
   * first, so the remembered batch is always the original.
   */
  public void remember(RecordBatch batch) {
    TreeMap<Long, RecordBatch> known =
        epochs.computeIfAbsent(batch.leaderEpoch(), it -> new TreeMap<>());
    if (known.isEmpty() || known.lastEntry().getValue().nextOffset() <= batch.baseOffset()) {
      known.put(batch.baseOffset(), batch);
    }
  }

  /**
   * Returns the original batches whose offsets a possibly compacted batch covers, from the given
   * offset on.
   */
  public List<RecordBatch> of(RecordBatch batch, long from) {
    TreeMap<Long, RecordBatch> known = epochs.get(batch.leaderEpoch());
    Long first = known.floorKey(batch.baseOffset());
    return known.subMap(first == null ? 0 : first, batch.nextOffset()).values().stream()
        .filter(it -> it.nextOffset() > from)
        .toList();
  }
}
