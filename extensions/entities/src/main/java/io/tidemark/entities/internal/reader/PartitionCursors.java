package io.tidemark.entities.internal.reader;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Fetches records from one journal partition for all persistence queries that run on this node.
 * Each query's position and buffer are a {@link QueryCursor}.
 *
 * <p>This class first verifies that a cursor's position still exists in the log, which may not be
 * so after a restore from a backup. A cursor that is behind then gets its own read requests, of
 * which only two run at a time. Once a live query has caught up, it gets its records from {@link
 * PartitionTailReader}, which reads each new record once for all such queries.
 */
final class PartitionCursors {
  /**
   * The maximum number of concurrent catch-up reads. Each partition has its own limit, so that a
   * partition without a leader does not delay the others.
   */
  private static final int MAX_SCANS = 2;

  /**
   * A buffer older than this is checked for purges as a whole, and read again if there was one.
   * That is cheaper than checking each record.
   */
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

  /** Returns the cursor's next record or progress report, or null if none is available yet. */
  ScanResult take(QueryCursor cursor) {
    if (cursor.buffer.isEmpty()) {
      boolean hasProgress =
          cursor.mode == QueryMode.LIVE_WITH_PROGRESS && cursor.read.offset() > cursor.reported;
      return hasProgress ? step(cursor, null, cursor.read) : null;
    }
    // Renew the lease here, because a renewal in PurgeFilterStage would delay the query's other
    // partitions.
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

  /**
   * Verifies the cursor's position with a linearizable read. A local read cannot prove that a
   * position is lost, because the replica may merely be lagging.
   */
  private void check(QueryCursor cursor) {
    if (!cursor.isBusy) {
      cursor.isBusy = true;
      long askedAt = port.now();
      port.ask(
          OperationKind.READ,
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
      long until = cursor.mode == QueryMode.CURRENT ? cursor.end : Long.MAX_VALUE;
      port.ask(
          OperationKind.READ_LOCAL,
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
      // Compaction may have removed a state in favour of a revision written after the query
      // started. Read further, or the query would miss that entity.
      cursor.end = Math.max(cursor.end, page.cleanedTo());
    }
    buffers.add(cursor, page.entries(), page, port.now());
    tail.attachIfCaughtUp(cursor, page.isCut() ? page.end() : page.next());
    buffers.trim();
  }

  /**
   * Handles a response. A live query retries through any outage, whereas a current query retries
   * only after it has reached the partition once.
   */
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
        && (cursor.mode != QueryMode.CURRENT || cursor.end >= 0)) {
      cursor.isVerified = false;
      port.later(RETRY, resume);
      return;
    } else {
      cursor.failure = failure;
    }
    resume.run();
  }
}
