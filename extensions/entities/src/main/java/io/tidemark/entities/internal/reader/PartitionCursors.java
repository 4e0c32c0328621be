package io.tidemark.entities.internal.reader;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
  private static final int MAX_SCANS_IN_FLIGHT = 2;

  /**
   * The age at which a buffer is checked for purges as a whole, and read again if there was one.
   * That is cheaper than checking each record.
   */
  private static final long PURGE_CHECK_INTERVAL_NANOS = SECONDS.toNanos(1);

  static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

  final PartitionTailReader tailReader;
  final PurgeLease purgeLease = new PurgeLease();
  private final int partition;
  private final ScanPort port;
  private final QueryBufferBudget buffers;
  private final Set<QueryCursor> waitingCursors = new LinkedHashSet<>();
  private int scansInFlight;

  PartitionCursors(int partition, ScanPort port, QueryBufferBudget buffers) {
    this.partition = partition;
    this.port = port;
    this.buffers = buffers;
    this.tailReader = new PartitionTailReader(partition, port, buffers);
  }

  /** Returns the cursor's next record, or null if none is available yet. */
  @Nullable ScanResult poll(QueryCursor cursor) {
    if (cursor.isBufferEmpty()) {
      return null;
    }
    // Renew the lease here, because a renewal in PurgeFilterStage would delay the query's other
    // partitions.
    if (purgeLease.needsRenewal(port.nowNanos())
        || port.nowNanos() - cursor.purgeCheckedAtNanos() > PURGE_CHECK_INTERVAL_NANOS) {
      verifyPosition(cursor);
      return null;
    }
    return cursor.reportRecord(buffers.removeFirst(cursor));
  }

  /**
   * Requests more records for a cursor whose buffer is empty, unless the shared tail reader
   * supplies it. If the cursor's position is unverified, this verifies it instead.
   */
  void fillBuffer(QueryCursor cursor) {
    if (!cursor.isVerified()) {
      verifyPosition(cursor);
    } else if (!cursor.isRequestPending()
        && cursor.isBufferEmpty()
        && !cursor.hasReadAll()
        && !tailReader.isAttached(cursor)) {
      cursor.beginRequest();
      waitingCursors.add(cursor);
      sendScanRequests();
    }
  }

  void close(QueryCursor cursor) {
    cursor.close();
    waitingCursors.remove(cursor);
    tailReader.detach(cursor);
    buffers.discardBuffer(cursor);
  }

  /**
   * Verifies the cursor's position with a linearizable read. A local read cannot prove that a
   * position is lost, because the replica may merely be lagging.
   */
  private void verifyPosition(QueryCursor cursor) {
    if (!cursor.isRequestPending()) {
      cursor.beginRequest();
      long sentAtNanos = port.nowNanos();
      port.sendScan(
          OperationKind.READ,
          partition,
          ScanRequest.positionCheck(cursor.readPosition()),
          (page, failure) ->
              completeRequest(
                  cursor, failure, () -> handleVerificationResponse(cursor, sentAtNanos, page)));
    }
  }

  /**
   * Handles the response to a position check. It fails the cursor if its position is not in the
   * log, and discards its buffer if an entity has been purged since the records were read.
   */
  private void handleVerificationResponse(QueryCursor cursor, long sentAtNanos, ScanPage page) {
    purgeLease.renew(sentAtNanos, port.nowNanos(), page);
    if (page.diverges()) {
      cursor.fail(lostPositionException(cursor.readPosition(), page));
      return;
    }
    if (cursor.mayBeAffectedByPurgeAt(page.lastPurge())) {
      buffers.discardBuffer(cursor);
    }
    cursor.markVerified(page.end().offset(), port.nowNanos());
    tailReader.attachIfCaughtUp(cursor, page.end());
  }

  private JournalException lostPositionException(LogPosition position, ScanPage page) {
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

  /** Sends a catch-up read for each waiting cursor, up to the limit on concurrent reads. */
  private void sendScanRequests() {
    while (scansInFlight < MAX_SCANS_IN_FLIGHT && !waitingCursors.isEmpty()) {
      QueryCursor cursor = waitingCursors.iterator().next();
      waitingCursors.remove(cursor);
      scansInFlight++;
      long untilOffset = cursor.mode == QueryMode.CURRENT ? cursor.endOffset() : Long.MAX_VALUE;
      LogPosition from = cursor.readPosition();
      long endOffset = cursor.endOffset();
      port.sendCheckedScan(
          partition,
          new ScanRequest(cursor.scanFilter(), from, untilOffset, buffers.pageBytes()),
          page -> cursor.pageCheck.check(from.offset(), page, endOffset),
          (page, failure) -> {
            scansInFlight--;
            completeRequest(cursor, failure, () -> handleScanResponse(cursor, page));
            sendScanRequests();
          });
    }
  }

  /**
   * Buffers the records of a catch-up read, and hands the cursor to the tail reader if it has
   * caught up.
   */
  private void handleScanResponse(QueryCursor cursor, ScanPage page) {
    // The replica may merely be lagging, so let a linearizable read decide.
    if (page.diverges() || page.end().offset() < cursor.endOffset()) {
      cursor.markUnverified();
      return;
    }
    if (cursor.filter.terms().get(0).kind() == StreamId.Kind.STATE) {
      // Compaction may have removed a state in favour of a revision written after the query
      // started. Read further, or the query would miss that entity.
      cursor.extendEndTo(page.cleanedTo());
    }
    buffers.add(cursor, page.entries(), page, port.nowNanos());
    tailReader.attachIfCaughtUp(cursor, page.isCut() ? page.end() : page.next());
    buffers.evictToLimit();
  }

  /**
   * Completes a cursor's request by running {@code onSuccess}, scheduling a retry, or failing the
   * cursor. A live query retries through any outage, whereas a current query retries only after it
   * has reached the partition once.
   */
  private void completeRequest(
      QueryCursor cursor, @Nullable Throwable failure, Runnable onSuccess) {
    if (cursor.isClosed()) {
      return;
    }
    if (failure == null) {
      onSuccess.run();
    } else if (failure instanceof JournalException it
        && it.error().isRetriable()
        && (cursor.mode != QueryMode.CURRENT || cursor.endOffset() >= 0)) {
      cursor.markUnverified();
      port.schedule(RETRY_BACKOFF, cursor::completeRequest);
      return;
    } else {
      cursor.fail(failure);
    }
    cursor.completeRequest();
  }
}
