package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScanPage;
import io.tidemark.cluster.internal.journal.ScanRequest;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.protocol.replica.SessionRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Fills the cursors of one partition: by scans of their own, until they reach its {@link
 * PartitionTailReader}.
 */
final class PartitionCursors {
  /** For each partition, so that one without a leader holds up no other. */
  private static final int MAX_SCANS = 2;

  /** After a purge, an older buffer is read again. That is cheaper than a check of each record. */
  private static final long FRESH_NANOS = 1_000_000_000;

  static final Duration RETRY = Duration.ofSeconds(1);

  final PartitionTailReader tail;
  final PurgeLease lease = new PurgeLease();
  private final int partition;
  private final ScanPort port;
  private final QueryBufferBudget buffers;
  private final Set<QueryCursor> waiting = new LinkedHashSet<>();
  private int scans;

  PartitionCursors(int partition, ScanPort port, QueryBufferBudget buffers) {
    this.partition = partition;
    this.port = port;
    this.buffers = buffers;
    this.tail = new PartitionTailReader(partition, port, buffers);
  }

  /** Returns null if the cursor has nothing now. */
  ScanResult take(QueryCursor cursor) {
    if (cursor.buffer.isEmpty()) {
      boolean hasProgress =
          cursor.reach == QueryMode.LIVE_WITH_PROGRESS && cursor.read.offset() > cursor.reported;
      return hasProgress ? step(cursor, null, cursor.read) : null;
    }
    // A renewal by the gate would hold up the other partitions of the query.
    if (lease.needsRenewal(port.now()) || port.now() - cursor.checkedAt > FRESH_NANOS) {
      check(cursor);
      return null;
    }
    ScannedRecord entry = buffers.take(cursor);
    return step(cursor, entry, cursor.taken);
  }

  private ScanResult step(QueryCursor cursor, ScannedRecord entry, LogPosition after) {
    cursor.reported = after.offset();
    return new ScanResult(
        partition, entry, after, cursor.end, Math.max(cursor.checkedTo, after.offset()));
  }

  void fill(QueryCursor cursor) {
    if (!cursor.isVerified) {
      check(cursor);
    } else if (!cursor.isBusy
        && cursor.buffer.isEmpty()
        && !cursor.hasReadAll()
        && !tail.has(cursor)) {
      cursor.isBusy = true;
      waiting.add(cursor);
      scan();
    }
  }

  void close(QueryCursor cursor) {
    cursor.isClosed = true;
    waiting.remove(cursor);
    tail.detach(cursor);
    buffers.drop(cursor);
  }

  /** Only this read is linearizable, so only it can prove that a position is lost. */
  private void check(QueryCursor cursor) {
    if (!cursor.isBusy) {
      cursor.isBusy = true;
      long askedAt = port.now();
      port.ask(
          SessionRequest.Kind.READ,
          partition,
          ScanRequest.check(cursor.read),
          (page, failure) -> answered(cursor, failure, () -> checked(cursor, askedAt, page)));
    }
  }

  private void checked(QueryCursor cursor, long askedAt, ScanPage page) {
    lease.renew(askedAt, port.now(), page);
    if (page.diverges()) {
      cursor.failure = lost(cursor.read, page);
      return;
    }
    if (page.lastPurge() >= cursor.checkedTo) {
      buffers.drop(cursor);
    }
    cursor.checkedAt = port.now();
    cursor.end = cursor.end < 0 ? page.end().offset() : Math.min(cursor.end, page.end().offset());
    cursor.isVerified = true;
    if (cursor.repeatsLast) {
      cursor.repeatsLast = false;
      cursor.read = new LogPosition(cursor.read.journal(), cursor.read.offset() - 1, -1);
    }
    tail.attachIfCaughtUp(cursor, page.end());
  }

  private JournalException lost(LogPosition position, ScanPage page) {
    String reason =
        position.journal() != page.end().journal()
            ? "belongs to another journal or cluster"
            : "follows records that a restore, a forced recovery or an unclean election has removed";
    return new JournalException(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        ("Offset %s of %s-%s %s. The read model may have events that this journal lacks. Empty it,"
                + " and start with NoOffset, or give the projection a new name")
            .formatted(position.offset(), port.topic(), partition, reason));
  }

  private void scan() {
    while (scans < MAX_SCANS && !waiting.isEmpty()) {
      QueryCursor cursor = waiting.iterator().next();
      waiting.remove(cursor);
      scans++;
      long until = cursor.reach == QueryMode.CURRENT ? cursor.end : Long.MAX_VALUE;
      port.ask(
          SessionRequest.Kind.READ_LOCAL,
          partition,
          new ScanRequest(cursor.filter, cursor.read, until, buffers.pageBytes()),
          (page, failure) -> {
            scans--;
            answered(cursor, failure, () -> scanned(cursor, page));
            scan();
          });
    }
  }

  private void scanned(QueryCursor cursor, ScanPage page) {
    if (page.diverges() || page.end().offset() < cursor.end) {
      cursor.isVerified = false;
      return;
    }
    if (cursor.filter.terms().get(0).kind() == StreamId.Kind.STATE) {
      // The cleaner may have removed a state for a revision after the query's start.
      cursor.end = Math.max(cursor.end, page.cleanedTo());
    }
    buffers.add(cursor, page.entries(), page, port.now());
    tail.attachIfCaughtUp(cursor, page.isCut() ? page.end() : page.next());
    buffers.trim();
  }

  /** A live query outlasts each outage. A current one does once it has begun. */
  private void answered(QueryCursor cursor, Throwable failure, Runnable accept) {
    Runnable resume =
        () -> {
          cursor.isBusy = false;
          cursor.wake.run();
        };
    if (cursor.isClosed) {
      return;
    }
    if (failure == null) {
      accept.run();
    } else if (failure instanceof JournalException it
        && it.error().isRetriable()
        && (cursor.reach != QueryMode.CURRENT || cursor.end >= 0)) {
      cursor.isVerified = false;
      port.later(RETRY, resume);
      return;
    } else {
      cursor.failure = failure;
    }
    resume.run();
  }
}
