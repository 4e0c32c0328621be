package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.COMMITTED_ON_ALL_IN_SYNC_REPLICAS;
import static io.tidemark.simulation.engine.ClusterInvariant.HIGH_WATERMARK_IS_VALID;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_EPOCHS_MATCH_BATCHES;
import static io.tidemark.simulation.engine.ClusterInvariant.LEADER_IS_COMPLETE;
import static io.tidemark.simulation.engine.ClusterInvariant.LOGS_MATCH;
import static io.tidemark.simulation.engine.ClusterInvariant.PRODUCERS_ARE_IDEMPOTENT;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.simulation.engine.ClusterInvariant;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.SimulatedBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The simulator's independent record of every batch that was committed in one partition or in the
 * metadata log. Comparing replicas only with each other would miss a record that all of them have
 * lost, so replicas and client responses are compared with this record instead.
 *
 * <p>It grows whenever a leader advances the high watermark, and keeps batches that retention or
 * compaction has removed. It forgets batches only in {@link #restart}, after an event that is
 * allowed to lose data, such as an unclean election.
 */
final class LogOracle {
  private final List<SimulatedBatch> committed = new ArrayList<>();
  private final Map<Long, Long> chains = new HashMap<>();
  private final Map<Long, SimulatedBatch> lastBatchByProducer = new HashMap<>();
  private long end;
  private long deletedTo;

  /** Runs when an unclean leader has replaced the log. */
  Runnable onRestart = () -> {};

  /** Returns the offset after the last committed record. */
  long end() {
    return end;
  }

  /** Records that a leader has deleted the records below this offset. */
  void recordDeletionBelow(long offset) {
    deletedTo = Math.max(deletedTo, offset);
  }

  boolean isDeleted(long offset) {
    return offset < deletedTo;
  }

  /**
   * Returns the offset below which records were deleted. The log of an in-sync or eligible replica
   * must not start above it.
   */
  long deletedTo() {
    return deletedTo;
  }

  /**
   * Adopts the log of a leader that may lack committed records, as after an unclean election. The
   * batches that it shares with the previous log stay committed, and deletions among them stay in
   * effect.
   *
   * @return the offset at which the two logs diverge
   */
  long restart(SimulatedLog log) {
    long start = log.state().startOffset();
    long common = start;
    int index = log.indexOf(start);
    for (int i = indexOf(start); i < committed.size() && index < log.batches().size(); i++) {
      SimulatedBatch batch = log.batches().get(index++);
      if (!isSameIn(log, batch, committed.get(i))) {
        break;
      }
      common = batch.end();
    }
    if (end < start) {
      committed.clear();
    }
    end = Math.max(start, Math.min(end, common));
    // A log can start in the middle of a batch. If that batch is not shared, it also replaces the
    // batches that it overlaps below the start offset.
    SimulatedBatch firstDiverging = log.batchContaining(end);
    long keptEnd = firstDiverging == null ? end : firstDiverging.base();
    committed.removeIf(batch -> batch.end() > keptEnd);
    lastBatchByProducer.clear();
    onRestart.run();
    deletedTo = Math.max(start, Math.min(deletedTo, end));
    return end;
  }

  /** Starts from the batches that were committed when the restored backup was taken. */
  void restore(List<SimulatedBatch> batches, long start, long restoredEnd) {
    committed.addAll(batches);
    end = restoredEnd;
    deletedTo = start;
  }

  List<SimulatedBatch> committed() {
    return committed;
  }

  /** Records the log's batches below the high watermark as committed. */
  void commit(SimulatedLog log, long highWatermark) {
    verify(log, end, COMMITTED_ON_ALL_IN_SYNC_REPLICAS, log.partition());
    for (int index = log.indexOf(end); index < log.batches().size(); index++) {
      SimulatedBatch batch = log.batches().get(index);
      if (batch.end() > highWatermark) {
        break;
      }
      if (batch.base() > end) {
        throw new InvariantViolation(
            LEADER_IS_COMPLETE, "nothing is at offset " + end + ", and it is committed: " + log);
      }
      checkSequenceNumber(batch);
      committed.add(batch);
      end = batch.end();
    }
    if (end < highWatermark) {
      throw new InvariantViolation(
          HIGH_WATERMARK_IS_VALID,
          "committed up to %s, but the log is %s".formatted(highWatermark, log));
    }
    log.verifiedOffset = end;
  }

  private void checkSequenceNumber(SimulatedBatch batch) {
    if (batch.producerId() < 0 || batch.firstSequence() < 0) {
      return;
    }
    long identity = batch.producerId() << 16 | batch.producerEpoch();
    SimulatedBatch last = lastBatchByProducer.put(identity, batch);
    if (last == null) {
      return;
    }
    long expected = last.lastSequence() + 1;
    if (batch.firstSequence() != expected) {
      throw new InvariantViolation(
          PRODUCERS_ARE_IDEMPOTENT,
          "producer %s wrote sequence %s at offset %s, where %s is next"
              .formatted(batch.producerId(), batch.firstSequence(), batch.base(), expected));
    }
  }

  /**
   * Checks that a log knows each producer's last committed batch even if that batch was deleted,
   * because it could not recognize a retry otherwise.
   */
  void checkKnowsDeletedBatches(LogState log, Object holder) {
    for (SimulatedBatch last : lastBatchByProducer.values()) {
      boolean isKnown =
          log.producers().asMap().getOrDefault(last.producerId(), List.of()).stream()
              .anyMatch(it -> it.baseOffset() >= last.base());
      if (last.end() <= log.startOffset() && !isKnown) {
        throw new InvariantViolation(
            PRODUCERS_ARE_IDEMPOTENT,
            "%s leads, but would append a retry of the deleted %s".formatted(holder, last));
      }
    }
  }

  /** Returns the end offset of the committed batches from leader epochs before this epoch. */
  long endBefore(int epoch) {
    int index = committed.size();
    while (index > 0 && committed.get(index - 1).epoch() >= epoch) {
      index--;
    }
    return index == 0 ? 0 : committed.get(index - 1).end();
  }

  /** Returns the committed batch that contains the offset, or null if there is none. */
  SimulatedBatch batchAt(long offset) {
    int index = indexOf(offset);
    return index < committed.size() && committed.get(index).base() <= offset
        ? committed.get(index)
        : null;
  }

  private int indexOf(long offset) {
    int low = 0;
    int high = committed.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (committed.get(middle).end() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Checks that the log contains all committed batches between its start offset and the limit. */
  void verify(SimulatedLog log, long limit, ClusterInvariant invariant, Object holder) {
    long to = Math.min(limit, end);
    long from = Math.max(log.verifiedOffset, log.state().startOffset());
    if (from >= to) {
      return;
    }
    int index = log.indexOf(from);
    for (int i = indexOf(from); i < committed.size() && committed.get(i).base() < to; i++) {
      SimulatedBatch expected = committed.get(i);
      SimulatedBatch found = index < log.batches().size() ? log.batches().get(index++) : null;
      if (found == null || !isSameIn(log, found, expected)) {
        throw new InvariantViolation(
            invariant,
            "%s holds %s where %s is committed; its log is %s"
                .formatted(holder, found == null ? "nothing" : found, expected, log));
      }
    }
    log.verifiedOffset = to;
  }

  /**
   * Compares two batches, ignoring records below the log's start, which the object store may have
   * erased.
   */
  private static boolean isSameIn(SimulatedLog log, SimulatedBatch one, SimulatedBatch other) {
    long start = log.state().startOffset();
    return one.isSame(other)
        || SimulatedBatch.of(BatchRewriter.eraseRecordsBelow(one.batch(), start), 0)
            .isSame(SimulatedBatch.of(BatchRewriter.eraseRecordsBelow(other.batch(), start), 0));
  }

  /**
   * Checks log matching: logs with a batch at the same offset and epoch must be identical up to
   * that batch.
   */
  void checkLogMatching(SimulatedLog log, Object holder) {
    for (; log.inspectedBatches < log.batches().size(); log.inspectedBatches++) {
      SimulatedBatch batch = log.batches().get(log.inspectedBatches);
      if (batch.end() <= log.state().startOffset()) {
        continue;
      }
      int known = log.state().epochs().epochAt(Math.max(batch.base(), log.state().startOffset()));
      if (known != batch.epoch()) {
        throw new InvariantViolation(
            LEADER_EPOCHS_MATCH_BATCHES,
            "%s has %s, its epochs say %s: %s".formatted(holder, batch, known, log));
      }
      if (batch.chain() == 0) {
        continue;
      }
      Long before = chains.putIfAbsent(batch.base() << 32 | batch.epoch(), batch.chain());
      if (before != null && before != batch.chain()) {
        throw new InvariantViolation(
            LOGS_MATCH, "%s has another log up to %s than others have".formatted(holder, batch));
      }
    }
  }
}
