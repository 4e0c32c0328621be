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

  int cursors;

  QueryBufferBudget(MemoryAccount memory, Consumer<QueryCursor> beforeDrop) {
    this.memory = memory;
    this.beforeDrop = beforeDrop;
  }

  /** Queries may use half of the memory for reads. The rest is for recoveries and large values. */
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
    if (cursor.buffer.isEmpty()) {
      cursor.taken = cursor.read;
      cursor.checkedAt = now;
      cursor.checkedTo = page.end().offset();
    }
    for (ScannedRecord entry : entries) {
      if (entry.offset() >= cursor.read.offset()) {
        cursor.buffer.add(entry);
        count(cursor, entry.bytes());
      }
    }
    cursor.advanceTo(page.next());
    if (!cursor.buffer.isEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
  }

  void trim() {
    while (memory.bytes() > limit() && leastRecentlyUsed.size() > 1) {
      drop(leastRecentlyUsed.iterator().next());
    }
  }

  ScannedRecord take(QueryCursor cursor) {
    ScannedRecord entry = cursor.buffer.remove();
    count(cursor, -entry.bytes());
    cursor.taken = new LogPosition(cursor.read.journal(), entry.offset() + 1, entry.epoch());
    leastRecentlyUsed.remove(cursor);
    if (!cursor.buffer.isEmpty()) {
      leastRecentlyUsed.add(cursor);
    }
    return entry;
  }

  void drop(QueryCursor cursor) {
    if (leastRecentlyUsed.remove(cursor)) {
      beforeDrop.accept(cursor);
      cursor.buffer.clear();
      count(cursor, -cursor.bytes);
      cursor.read = cursor.taken;
    }
  }

  private void count(QueryCursor cursor, long more) {
    cursor.bytes += more;
    memory.add(more);
  }
}
