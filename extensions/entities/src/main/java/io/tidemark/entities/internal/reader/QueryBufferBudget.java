package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;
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
  private static final int LEAST_PAGE_BYTES = 16 << 10;
  static final int MAX_PAGE_BYTES = 256 << 10;

  private final MemoryAccount memory;
  private final Consumer<QueryCursor> beforeDrop;
  private final Set<QueryCursor> leastRecentlyUsed = new LinkedHashSet<>();

  private int cursors;

  QueryBufferBudget(MemoryAccount memory, Consumer<QueryCursor> beforeDrop) {
    this.memory = memory;
    this.beforeDrop = beforeDrop;
  }

  /** Counts the cursors of a starting query, because the page size depends on how many cursors share the memory. */
void registerCursors(int count) { cursors += count; }

void unregisterCursors(int count) { cursors -= count; }

/** Returns how much memory all query buffers together may use, which is half of the node's memory for reads. The rest is for recoveries and large values. */
  private long limit() {
    return memory.limit() / 2;
  }

  /** Returns a page size that is small enough for every cursor to buffer one page. */
  int pageBytes() {
    return (int)
        Math.max(LEAST_PAGE_BYTES, Math.min(MAX_PAGE_BYTES, limit() / 2 / Math.max(1, cursors)));
  }

  boolean isHalfFull() {
    return memory.bytes() > limit() / 2;
  }

  /** Buffers a page's matching records, and advances the cursor. Call {@link #trim} afterwards. */
  void add(QueryCursor cursor, List<ScannedRecord> entries, ScanPage page, long now) {
    if (cursor.isBufferEmpty()) {
      cursor.startBuffering(page.end().offset(), now);
    }
    for (ScannedRecord entry : entries) {
      if (entry.offset() >= cursor.readPosition().offset()) {
        cursor.addToBuffer(entry); memory.add(entry.bytes());
      }
    }
    cursor.advanceTo(page.next());
    if (!cursor.isBufferEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
  }

  /** Discards the least recently used buffers until the rest fit into the limit. One buffer always stays, so that some query can make progress. */
  void trim() {
    while (memory.bytes() > limit() && leastRecentlyUsed.size() > 1) {
      drop(leastRecentlyUsed.iterator().next());
    }
  }

  /** Removes and returns the cursor's oldest buffered record, and releases its memory. */
  ScannedRecord take(QueryCursor cursor) {
    ScannedRecord entry = cursor.removeFromBuffer(); memory.add(-entry.bytes());
    leastRecentlyUsed.remove(cursor);
    if (!cursor.isBufferEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
    return entry;
  }

  /** Discards the cursor's buffered records and releases their memory. The cursor reads them again when they are needed. */
  void drop(QueryCursor cursor) {
    if (leastRecentlyUsed.remove(cursor)) {
      beforeDrop.accept(cursor);
      long releasedBytes = cursor.bufferedBytes(); cursor.discardBuffer(); memory.add(-releasedBytes); } }
}
