package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScanPage;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Counts the records that wait for all queries of a journal. Above the limit, it drops the buffer
 * that was used longest ago, whose query reads it again. So a stalled query holds up no other.
 */
final class QueryBufferBudget {
  private static final int LEAST_PAGE_BYTES = 16 << 10;
  static final int MAX_PAGE_BYTES = 256 << 10;

  private final MemoryAccount memory;
  private final Consumer<QueryCursor> beforeDrop;
  private final Set<QueryCursor> byUse = new LinkedHashSet<>();

  int cursors;

  QueryBufferBudget(MemoryAccount memory, Consumer<QueryCursor> beforeDrop) {
    this.memory = memory;
    this.beforeDrop = beforeDrop;
  }

  /** The other half is for recoveries and loads. */
  private long limit() {
    return memory.limit() / 2;
  }

  /** So small that all cursors can have one. */
  int pageBytes() {
    return (int)
        Math.max(LEAST_PAGE_BYTES, Math.min(MAX_PAGE_BYTES, limit() / 2 / Math.max(1, cursors)));
  }

  boolean isHalfFull() {
    return memory.bytes() > limit() / 2;
  }

  /** Adds a cursor's records of a page, and moves it to the page's end. Call {@link #trim} next. */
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
      byUse.add(cursor);
    }
  }

  void trim() {
    while (memory.bytes() > limit() && byUse.size() > 1) {
      drop(byUse.iterator().next());
    }
  }

  ScannedRecord take(QueryCursor cursor) {
    ScannedRecord entry = cursor.buffer.remove();
    count(cursor, -entry.bytes());
    cursor.taken = new LogPosition(cursor.read.journal(), entry.offset() + 1, entry.epoch());
    byUse.remove(cursor);
    if (!cursor.buffer.isEmpty()) {
      byUse.add(cursor);
    }
    return entry;
  }

  void drop(QueryCursor cursor) {
    if (byUse.remove(cursor)) {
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
