package io.tidemark.internal.log.read;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.TruncationHistory;
import io.tidemark.internal.record.RecordBatch;

/**
 * Decides which of a journal's events hold the current record at an offset.
 *
 * <p>The journal is append-only, so an offset can occur in it several times: in truncated batches,
 * in the batch that replaced them, and in the copies that compaction wrote. The index of a segment
 * lists them all. Only the log's state knows which one counts, and this class brings that knowledge
 * to a search in the index.
 *
 * @param fromSequenceNr the sequence number of the first event that can contain the offset; −1 if
 *     none can
 * @param untilSequenceNr the sequence number after the last such event
 */
public record OffsetSearch(
    long offset, long fromSequenceNr, long untilSequenceNr, TruncationHistory truncations) {

  /**
   * Creates the search for an offset, limited to the events that can contain it according to the
   * log's index.
   */
  public static OffsetSearch of(LogState log, long offset) {
    if (offset < log.compaction().endOffset()) {
      long sequenceNr = log.compaction().sequenceNrAt(offset);
      return new OffsetSearch(offset, sequenceNr, sequenceNr + 1, TruncationHistory.NONE);
    }
    LogLayout.EventRange span = log.layout().eventRangeOf(offset);
    return new OffsetSearch(
        offset,
        span.fromSequenceNr(),
        Math.min(span.untilSequenceNr(), log.sequenceNr() + 1),
        log.layout().truncations());
  }

  /**
   * Returns whether a read that begins with these records will reach the offset. In the order of
   * the journal, the result changes from true to false once, which allows a binary search.
   *
   * @param sequenceNr the event that contains the records
   * @param isCompacted whether compaction wrote that event
   */
  public boolean canStartAt(long sequenceNr, long firstOffset, boolean isCompacted) {
    // Compacted events at the end of the range hold older offsets. Counting them as starting points
    // would break the order that the binary search needs.
    return sequenceNr < fromSequenceNr
        || (sequenceNr < untilSequenceNr
            && firstOffset <= offset
            && (!isCompacted || sequenceNr == fromSequenceNr)
            && truncations.isLive(firstOffset, sequenceNr));
  }

  /** Returns whether this batch of an event is the one that the log has at the offset. */
  public boolean matches(long sequenceNr, RecordBatch batch, boolean isCompacted) {
    return sequenceNr >= fromSequenceNr
        && offset < batch.nextOffset()
        && canStartAt(sequenceNr, batch.baseOffset(), isCompacted);
  }
}
