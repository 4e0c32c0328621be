package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * One query's place in one partition, with the records that wait for it.
 *
 * <p>Invariant: the buffer has the matching records from {@link #taken} to {@link #read}. So it may
 * be dropped at any time.
 */
final class QueryCursor {
  final int partition;
  final ScanFilter filter;
  final QueryMode reach;

  /** Makes the query poll again, later. */
  final Runnable wake;

  final Deque<ScannedRecord> buffer = new ArrayDeque<>();
  long bytes;
  LogPosition taken;
  LogPosition read;

  /** The offset after the last step that the query has got. */
  long reported;

  /** Of the partition at the query's start; −1 until it is known. */
  long end = -1;

  /** Whether {@link #read} is known to be in the log's history. */
  boolean isVerified;

  /** Whether it steps back by one record, once its position is verified. */
  boolean repeatsLast;

  /** At this time, no purge below this offset concerned the buffer. */
  long checkedAt;

  long checkedTo;

  /** Whether it waits for a request of its own. */
  boolean isBusy;

  boolean isClosed;

  /** Null unless it has failed for good. */
  Throwable failure;

  QueryCursor(
      int partition, QueryStartPosition from, ScanFilter filter, QueryMode reach, Runnable wake) {
    this.partition = partition;
    this.taken = from.position();
    this.read = from.position();
    this.reported = from.position().offset();
    this.repeatsLast = from.emitted() > 0;
    this.filter = filter;
    this.reach = reach;
    this.wake = wake;
  }

  void advanceTo(LogPosition position) {
    read = position.offset() >= read.offset() ? position : read;
  }

  /** A current query has read all, also if some records still wait. */
  boolean hasReadAll() {
    return reach == QueryMode.CURRENT && isVerified && read.offset() >= end;
  }
}
