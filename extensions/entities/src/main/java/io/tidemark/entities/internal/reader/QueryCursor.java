package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScannedRecord;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The position of one running persistence query in one journal partition, together with the records
 * that have been read ahead but not yet consumed.
 *
 * <p>Invariant: the buffer holds exactly the matching records between {@link #taken}, up to which
 * the query has consumed, and {@link #read}, up to which the log has been read. The buffer can
 * therefore be dropped at any time to free memory, and be read again.
 */
final class QueryCursor {
  final int partition;
  final ScanFilter filter;
  final QueryMode mode;

  /** Signals the query to poll again asynchronously. */
  final Runnable wake;

  final Deque<ScannedRecord> buffer = new ArrayDeque<>();
  long bytes;
  LogPosition taken;
  LogPosition read;

  /** The offset after the last record or progress notice that the query has taken. */
  long reported;

  /** The partition's end offset when the query started, or -1 until it is known. */
  long end = -1;

  /** Whether {@link #read} is known to be in the log's history. */
  boolean isVerified;

  /** Whether to read the previous record again, because only some of its events were emitted. */
  boolean repeatsLast;

  /** When it was last confirmed that no purge below {@link #checkedTo} affects the buffer. */
  long checkedAt;

  long checkedTo;

  /** Whether a request or retry is pending for this cursor, so that no second one may start. */
  boolean isBusy;

  boolean isClosed;

  /** The error that has ended this cursor permanently, or null. */
  Throwable failure;

  QueryCursor(
      int partition, QueryStartPosition from, ScanFilter filter, QueryMode mode, Runnable wake) {
    this.partition = partition;
    this.taken = from.position();
    this.read = from.position();
    this.reported = from.position().offset();
    this.repeatsLast = from.emitted() > 0;
    this.filter = filter;
    this.mode = mode;
    this.wake = wake;
  }

  void advanceTo(LogPosition position) {
    read = position.offset() >= read.offset() ? position : read;
  }

  /** Returns whether a current query has read to its end, even if records are still buffered. */
  boolean hasReadAll() {
    return mode == QueryMode.CURRENT && isVerified && read.offset() >= end;
  }
}
