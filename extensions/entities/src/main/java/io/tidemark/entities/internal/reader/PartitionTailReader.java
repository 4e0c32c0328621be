package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the new records of one journal partition once, and distributes them to all live persistence
 * queries on this node that have caught up.
 *
 * <p>Without it, a thousand live queries would read each record a thousand times. The queries'
 * cursors (their positions and buffers) are indexed by tag, entity type or persistence ID, so a
 * record costs work only for the queries that it matches. A cursor is <em>attached</em> while this
 * reader supplies it. If its buffer is full, it is detached, and must catch up with read requests
 * of its own.
 *
 * <p>Invariant: an attached cursor has received all its matching records below {@link #position}.
 */
final class PartitionTailReader {
  /**
   * The pause between reads, which batches records under load. {@link TailReadPacer} decides when
   * to skip it.
   */
  private static final Duration READ_INTERVAL = Duration.ofMillis(20);

  private static final ScanFilter ALL_EVENTS_AND_STATES =
      ScanFilter.of(IndexKey.all(StreamId.Kind.EVENTS), IndexKey.all(StreamId.Kind.STATE));

  private final int partition;
  private final ScanPort port;
  private final QueryBufferBudget buffers;
  private final TailReadPacer pacer = new TailReadPacer();
  private final Set<QueryCursor> attached = new LinkedHashSet<>();
  private final Map<IndexKey, Set<QueryCursor>> byIndexKey = new HashMap<>();

  /** The next position to read, or null while the reader is not running. */
  private @Nullable LogPosition position;

  PartitionTailReader(int partition, ScanPort port, QueryBufferBudget buffers) {
    this.partition = partition;
    this.port = port;
    this.buffers = buffers;
  }

  boolean isAttached(QueryCursor cursor) {
    return attached.contains(cursor);
  }

  /**
   * Begins to supply a live query's cursor if it has reached this reader's position. If this reader
   * is not running, the cursor must have reached {@code logEnd}, and the reader starts there.
   */
  void attachIfCaughtUp(QueryCursor cursor, LogPosition logEnd) {
    long caughtUpOffset =
        Math.max(cursor.endOffset(), (position == null ? logEnd : position).offset());
    if (cursor.mode == QueryMode.CURRENT
        || cursor.readPosition().offset() < caughtUpOffset
        || !attached.add(cursor)) {
      return;
    }
    cursor
        .filter
        .terms()
        .forEach(
            it -> byIndexKey.computeIfAbsent(it, indexKey -> new LinkedHashSet<>()).add(cursor));
    if (position == null) {
      position = cursor.readPosition();
      readNextPage();
    }
  }

  /**
   * Stops supplying a cursor, which then continues from this reader's position with its own
   * requests.
   */
  void detach(QueryCursor cursor) {
    if (attached.remove(cursor)) {
      cursor.advanceTo(runningPosition());
      for (IndexKey indexKey : cursor.filter.terms()) {
        byIndexKey.computeIfPresent(
            indexKey,
            (key, cursors) -> {
              cursors.remove(cursor);
              return cursors.isEmpty() ? null : cursors;
            });
      }
    }
  }

  /** Requests the partition's next records, or stops this reader if no cursor is attached. */
  private void readNextPage() {
    if (attached.isEmpty()) {
      position = null;
    } else {
      ScanRequest request =
          new ScanRequest(
              ALL_EVENTS_AND_STATES,
              runningPosition(),
              Long.MAX_VALUE,
              QueryBufferBudget.MAX_PAGE_BYTES);
      port.sendScan(
          OperationKind.WATCH,
          partition,
          request,
          (page, failure) -> {
            // If compaction has overtaken this reader, each query must check what it has missed.
            if (failure != null || page.diverges() || page.cleanedTo() > request.from().offset()) {
              detachAllAndStop();
            } else {
              distributePage(page);
            }
          });
    }
  }

  /**
   * Stops reading and detaches all cursors, so that each verifies its own position and then resumes
   * or fails.
   */
  private void detachAllAndStop() {
    for (QueryCursor cursor : List.copyOf(attached)) {
      detach(cursor);
      cursor.markUnverified();
      cursor.wake.run();
    }
    position = null;
  }

  /** Passes a page's records to the cursors that they match, and continues reading. */
  private void distributePage(ScanPage page) {
    groupByCursor(page).forEach((cursor, records) -> deliver(cursor, records, page));
    position = page.next();
    buffers.evictToLimit();
    if (page.isCut() || !pacer.pausesAfter(page.entries().size())) {
      readNextPage();
    } else {
      port.schedule(READ_INTERVAL, this::readNextPage);
    }
  }

  /** Returns the page's matching records for each attached cursor that has any. */
  private Map<QueryCursor, List<ScannedRecord>> groupByCursor(ScanPage page) {
    Map<QueryCursor, List<ScannedRecord>> receivers = new LinkedHashMap<>();
    for (ScannedRecord record : page.entries()) {
      for (IndexKey indexKey : record.indexKeys()) {
        for (QueryCursor cursor : byIndexKey.getOrDefault(indexKey, Set.of())) {
          if (cursor.filter.includesSliceOf(record.id())) {
            List<ScannedRecord> cursorRecords =
                receivers.computeIfAbsent(cursor, it -> new ArrayList<>());
            // A record can match several times, for example if two of its events have the tag.
            if (cursorRecords.isEmpty()
                || cursorRecords.get(cursorRecords.size() - 1).offset() < record.offset()) {
              cursorRecords.add(record);
            }
          }
        }
      }
    }
    return receivers;
  }

  /**
   * Buffers records for a cursor and wakes its query, or detaches the cursor if its buffer is full.
   */
  private void deliver(QueryCursor cursor, List<ScannedRecord> records, ScanPage page) {
    if (cursor.bufferedBytes() > QueryBufferBudget.MAX_PAGE_BYTES) {
      detach(cursor);
    } else {
      cursor.advanceTo(runningPosition());
      buffers.add(cursor, records, page, port.nowNanos());
      cursor.wake.run();
    }
  }

  /** Returns the next position to read, which exists whenever a cursor is attached. */
  private LogPosition runningPosition() {
    if (position == null) {
      throw new IllegalStateException("the tail reader runs while any cursor is attached");
    }
    return position;
  }
}
