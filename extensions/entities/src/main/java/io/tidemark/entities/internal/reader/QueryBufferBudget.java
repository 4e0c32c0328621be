package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Limits the memory for records that a node has read ahead for the persistence queries on one
 * journal.
 *
 * <p>When the limit is exceeded, it empties the least recently used buffer, whose query reads those
 * records again later. A query with a stalled consumer therefore cannot hold on to memory that
 * other queries need.
 */
final class QueryBufferBudget {
  private static final int MIN_PAGE_BYTES = 16 << 10;
  static final int MAX_PAGE_BYTES = 256 << 10;

  private final MemoryAccount memory;
  private final Consumer<QueryCursor> beforeDiscard;
  private final Set<QueryCursor> leastRecentlyUsed = new LinkedHashSet<>();

  private int cursorCount;

  QueryBufferBudget(MemoryAccount memory, Consumer<QueryCursor> beforeDiscard) {
    this.memory = memory;
    this.beforeDiscard = beforeDiscard;
  }

  /**
   * Counts the cursors of a starting query, because the page size depends on how many cursors share
   * the memory.
   */
  void registerCursors(int count) {
    cursorCount += count;
  }

  void unregisterCursors(int count) {
    cursorCount -= count;
  }

  /**
   * Returns how much memory all query buffers together may use, which is half of the node's memory
   * for reads. The rest is for recoveries and large values.
   */
  private long maxBytes() {
    return memory.limit() / 2;
  }

  /** Returns a page size that is small enough for every cursor to buffer one page. */
  int pageBytes() {
    return (int)
        Math.max(
            MIN_PAGE_BYTES, Math.min(MAX_PAGE_BYTES, maxBytes() / 2 / Math.max(1, cursorCount)));
  }

  boolean isHalfFull() {
    return memory.bytes() > maxBytes() / 2;
  }

  /**
   * Buffers a page's matching records, and advances the cursor. Call {@link #evictToLimit}
   * afterwards.
   */
  void add(QueryCursor cursor, List<ScannedRecord> records, ScanPage page, long nowNanos) {
    if (cursor.isBufferEmpty()) {
      cursor.startBuffering(page.end().offset(), nowNanos);
    }
    for (ScannedRecord record : records) {
      if (record.offset() >= cursor.readPosition().offset()) {
        cursor.addToBuffer(record);
        memory.add(record.estimatedHeapBytes());
      }
    }
    cursor.advanceTo(page.next());
    if (!cursor.isBufferEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
  }

  /**
   * Discards the least recently used buffers until the rest fit into the limit. One buffer always
   * stays, so that some query can make progress.
   */
  void evictToLimit() {
    while (memory.bytes() > maxBytes() && leastRecentlyUsed.size() > 1) {
      discardBuffer(leastRecentlyUsed.iterator().next());
    }
  }

  /** Removes and returns the cursor's oldest buffered record, and releases its memory. */
  ScannedRecord removeFirst(QueryCursor cursor) {
    ScannedRecord record = cursor.removeFromBuffer();
    memory.add(-record.estimatedHeapBytes());
    leastRecentlyUsed.remove(cursor);
    if (!cursor.isBufferEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
    return record;
  }

  /**
   * Discards the cursor's buffered records and releases their memory. The cursor reads them again
   * when they are needed.
   */
  void discardBuffer(QueryCursor cursor) {
    if (leastRecentlyUsed.remove(cursor)) {
      beforeDiscard.accept(cursor);
      long releasedBytes = cursor.bufferedBytes();
      cursor.discardBuffer();
      memory.add(-releasedBytes);
    }
  }
}
