package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.QueryRange;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScannedRecord;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The position of one running persistence query in one journal partition, together with the records
 * that have been read ahead but not yet consumed.
 *
 * <p>Invariant: the buffer holds exactly the matching records between {@link #consumedPosition}, up
 * to which the query has consumed, and {@link #readPosition}, up to which the log has been read.
 * The buffer can therefore be dropped at any time to free memory, and be read again.
 */
final class QueryCursor {
  final int partition;
  final ScanFilter filter;
  final QueryMode mode;

  /** Checks each page that is read for this cursor alone. */
  PageCheck pageCheck = PageCheck.NONE;

  /** Signals the query to poll again asynchronously. */
  final Runnable wake;

  private final Deque<ScannedRecord> buffer = new ArrayDeque<>();
  private final long startOffset;
  private long bufferedBytes;
  private LogPosition consumedPosition;
  private LogPosition readPosition;

  /** The partition's end offset when the query started, or -1 until it is known. */
  private long endOffset = -1;

  /** Whether {@link #readPosition} is known to be in the log's history. */
  private boolean isVerified;

  /** Whether to read the previous record again, because only some of its events were emitted. */
  private boolean mustRereadLastRecord;

  /** When it was last confirmed that no purge affects the buffered records. */
  private long purgeCheckedAtNanos;

  /**
   * The partition's end offset when the oldest buffered record was read. A purge at or above it may
   * affect the buffer.
   */
  private long purgeCheckedOffset;

  /** Whether a request or retry is pending for this cursor, so that no second one may start. */
  private boolean isRequestPending;

  private boolean isClosed;

  /** The error that has ended this cursor permanently, or null. */
  private @Nullable Throwable failure;

  QueryCursor(
      int partition, QueryStartPosition start, ScanFilter filter, QueryMode mode, Runnable wake) {
    this.partition = partition;
    this.startOffset = start.position().offset();
    this.consumedPosition = start.position();
    this.readPosition = start.position();
    this.mustRereadLastRecord = start.emittedElements() > 0;
    this.filter = filter;
    this.mode = mode;
    this.wake = wake;
  }

  LogPosition readPosition() {
    return readPosition;
  }

  /** Returns the partition's end offset when the query started, or -1 until it is known. */
  long endOffset() {
    return endOffset;
  }

  /** Returns the filter for this cursor's own reads. Call this once the end offset is known. */
  ScanFilter scanFilter() {
    return filter.forQuery(new QueryRange(startOffset, endOffset));
  }

  /** Moves the read position forward. An earlier position is ignored. */
  void advanceTo(LogPosition position) {
    if (position.offset() >= readPosition.offset()) {
      readPosition = position;
    }
  }

  /** Raises the offset up to which the query must read before it has caught up or is complete. */
  void extendEndTo(long offset) {
    endOffset = Math.max(endOffset, offset);
  }

  /** Returns whether a current query has read to its end, even if records are still buffered. */
  boolean hasReadAll() {
    return mode == QueryMode.CURRENT && isVerified && readPosition.offset() >= endOffset;
  }

  boolean isBufferEmpty() {
    return buffer.isEmpty();
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  /**
   * Prepares the empty buffer for records that were read when the partition ended at the given
   * offset.
   */
  void startBuffering(long logEndOffset, long nowNanos) {
    consumedPosition = readPosition;
    purgeCheckedAtNanos = nowNanos;
    purgeCheckedOffset = logEndOffset;
  }

  void addToBuffer(ScannedRecord record) {
    buffer.add(record);
    bufferedBytes += record.estimatedHeapBytes();
  }

  /** Removes and returns the oldest buffered record, which then counts as consumed. */
  ScannedRecord removeFromBuffer() {
    ScannedRecord record = buffer.remove();
    bufferedBytes -= record.estimatedHeapBytes();
    consumedPosition = new LogPosition(readPosition.journal(), record.offset() + 1, record.epoch());
    return record;
  }

  /** Discards the buffered records, and rewinds the read position so that they are read again. */
  void discardBuffer() {
    buffer.clear();
    bufferedBytes = 0;
    readPosition = consumedPosition;
  }

  /** Returns when it was last confirmed that no purge affects the buffered records. */
  long purgeCheckedAtNanos() {
    return purgeCheckedAtNanos;
  }

  /**
   * Returns whether a purge at this offset may have erased an entity after its records were
   * buffered.
   */
  boolean mayBeAffectedByPurgeAt(long purgeOffset) {
    return purgeOffset >= purgeCheckedOffset;
  }

  /** Returns the query's result for the record that has just been removed from the buffer. */
  ScanResult reportRecord(ScannedRecord record) {

    return new ScanResult(
        partition,
        record,
        consumedPosition,
        endOffset,
        Math.max(purgeCheckedOffset, consumedPosition.offset()));
  }

  /**
   * Returns whether the read position is known to exist in the log, which it may not after a
   * restore.
   */
  boolean isVerified() {
    return isVerified;
  }

  /**
   * Records that a linearizable read has found the read position in the log, and that no purge
   * affects the buffer. A query that resumes in the middle of a record then steps back to read that
   * record again.
   */
  void markVerified(long logEndOffset, long nowNanos) {
    purgeCheckedAtNanos = nowNanos;
    if (endOffset < 0 || logEndOffset < endOffset) {
      endOffset = logEndOffset;
    }
    isVerified = true;
    if (mustRereadLastRecord) {
      mustRereadLastRecord = false;
      readPosition =
          new LogPosition(readPosition.journal(), readPosition.offset() - 1, /* epoch= */ -1);
    }
  }

  /** Requires that the read position be found in the log again before any more records are read. */
  void markUnverified() {
    isVerified = false;
  }

  boolean isRequestPending() {
    return isRequestPending;
  }

  /**
   * Records that a request for this cursor is queued or in flight, so that no second request
   * starts.
   */
  void beginRequest() {
    isRequestPending = true;
  }

  /** Allows the next request, and signals the query to poll again. */
  void completeRequest() {
    isRequestPending = false;
    wake.run();
  }

  /** Returns the error that has ended this cursor permanently, or null if there is none. */
  @Nullable Throwable failure() {
    return failure;
  }

  void fail(Throwable cause) {
    failure = cause;
  }

  boolean isClosed() {
    return isClosed;
  }

  void close() {
    isClosed = true;
  }
}
