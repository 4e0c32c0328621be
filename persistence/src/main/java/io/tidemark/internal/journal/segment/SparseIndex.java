package io.tidemark.internal.journal.segment;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.RecordSlice;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/**
 * Maps events' sequence numbers and records' offsets to byte positions in one segment file of the
 * local journal, so that a read can begin close to what it needs. This class is thread-safe.
 *
 * <p>Entities and state machines are loaded record by record, so the index has a row ({@link
 * IndexRow}) about every 16 KiB for the kind of batch that they write: uncompressed, and without
 * flags or a producer ID. Other data is mostly read sequentially, and its rows are about 64 KiB
 * apart, or further if single events are larger. The rows are on the heap while the segment is
 * written. Later they are read from the {@link IndexFile} on demand ({@link PagedIndexRows}).
 *
 * <p>Invariant: a lookup never returns a damaged row. It returns an earlier row or none instead.
 */
public final class SparseIndex {
  private static final int DENSE_BYTES = 16 << 10;
  private static final int SPARSE_BYTES = 64 << 10;

  private final int salt;
  private ByteBuffer rows = ByteBuffer.allocate(0);
  private int size;

  /** Takes the place of {@link #rows} after {@link #pageOut}, and is null otherwise. */
  private @Nullable PagedIndexRows pagedRows;

  /** The position after the last indexed entry. */
  private long end = SegmentHeader.SIZE;

  /** The last row, while more entries may join it. Its length is updated only when it is needed. */
  private @Nullable IndexRow openRun;

  /** Whether the last row covers the kind of batch that gets a row about every 16 KiB. */
  private boolean isOpenRunDense;
  private boolean complete;

  SparseIndex(int salt) {
    this.salt = salt;
  }

  /**
   * Adds the entries between the buffer's position and its limit, unless the index has them
   * already.
   *
   * @param position the position of the first entry in the segment
   */
  public synchronized void add(ByteBuffer entries, long position) {
    for (int at = entries.position();
        at < entries.limit();
        at += entries.getInt(at + EntryFormat.LENGTH)) {
      add(entries, at, position + at - entries.position());
    }
  }

  /** Adds the single entry that begins at {@code at} in the buffer. */
  synchronized void add(ByteBuffer bytes, int at, long position) {
    if (position < end) {
      return;
    }
    if (isPagedOut()) {
      // Rows in the file cannot be extended. Without them, reads merely start further back.
      unload();
    }
    int length = bytes.getInt(at + EntryFormat.LENGTH);
    int payload = at + EntryFormat.FIXED + EntryFormat.stringsLength(bytes, at);
    int payloadEnd = payload + bytes.getInt(at + EntryFormat.PAYLOAD_LENGTH);
    int batches = LogEventCodec.positionOfBatches(bytes, payload, payloadEnd);
    boolean hasRecords = batches >= 0;
    boolean dense = hasRecords && RecordSlice.isDivisible(bytes, batches);
    if (position > end || !fitsOpenRun(length, hasRecords, dense)) {
      closeRun();
      long sequenceNr = bytes.getLong(at + EntryFormat.SEQUENCE_NR);
      boolean cleaned = hasRecords && LogEventCodec.isCleaned(bytes, payload);
      List<RecordSlice> slices = List.of();
if (dense && length > DENSE_BYTES) { slices = RecordSlice.split(bytes.slice(at, payloadEnd - at).position(batches - at), DENSE_BYTES); }
      for (RecordSlice slice : slices) {
        put(
            size++,
            new IndexRow(
                sequenceNr, position, slice.firstOffset(), cleaned, slice.length(), slice));
      }
      if (slices.isEmpty()) {
        long baseOffset = hasRecords ? bytes.getLong(batches) : -1;
        openRun = new IndexRow(sequenceNr, position, baseOffset, cleaned, length, null);
        isOpenRunDense = dense;
        size++;
      }
    }
    end = position + length;
  }

  /**
   * Returns whether the last row can be extended to cover the next entry.
   *
   * @param dense whether the entry has the kind of batch that gets a row about every 16 KiB
   */
  private boolean fitsOpenRun(int length, boolean hasRecords, boolean dense) {
    // Start a new row at the first entry with records, because a search by offset skips rows that
    // begin without records.
    if (openRun == null || (hasRecords && !openRun.hasRecords())) {
      return false;
    }
    long used = end - openRun.position();
    return isOpenRunDense ? used + length <= DENSE_BYTES : !dense && used < SPARSE_BYTES;
  }

  /** Encodes the last row with its current length, if that row is still being extended. */
  private void storeOpenRun() {
    if (openRun != null) {
      put(size - 1, openRun.endingAt(end));
    }
  }

  /** Finishes the last row, so that the next entry starts a new one. */
  private void closeRun() {
    storeOpenRun();
    openRun = null;
  }

  private void put(int number, IndexRow row) {
    int needed = (number + 1) * IndexRow.BYTES;
    if (needed > rows.capacity()) {
      rows = ByteBuffer.allocate(needed + needed / 2).put(0, rows, 0, number * IndexRow.BYTES);
    }
    row.put(rows, number, salt);
  }

  /** Returns the row with this number, or null if its checksum is wrong. */
  private @Nullable IndexRow row(int number) {
    if (openRun != null && number == size - 1) {
      return openRun.endingAt(end);
    }
    ByteBuffer bytes = pagedRows != null ? pagedRows.row(number) : IndexRow.bytesOf(rows, number);
    return IndexRow.decode(bytes, number, salt);
  }

  /**
   * Removes the entries at and after the position.
   *
   * @return whether the index had such entries
   */
  synchronized boolean dropFrom(long position) {
    if (end <= position) {
      return false;
    }
    closeRun();
    end = position;
    for (; size > 0; size--) {
      IndexRow last = row(size - 1);
      if (last != null && last.position() < position) {
        if (last.slice() == null && last.position() + last.length() > position) {
          put(size - 1, last.endingAt(position));
        }
        break;
      }
    }
    return true;
  }

  /** Returns the position of an entry at or shortly before the sequence number. */
  public synchronized long positionBefore(long sequenceNr) {
    IndexRow found = last(row -> true, row -> row.sequenceNr() <= sequenceNr);
    return found == null ? SegmentHeader.SIZE : found.position();
  }

  /** Returns the last row from which a forward read reaches the searched offset, or null if there is none. */
  public synchronized @Nullable IndexRow rowFor(OffsetSearch search) {
    return last(
        IndexRow::hasRecords,
        row -> search.canStartAt(row.sequenceNr(), row.firstOffset(), row.cleaned()));
  }

  /** Finds the last row that satisfies {@code before} by binary search, skipping damaged and irrelevant rows. Returns null if there is none. */
  private @Nullable IndexRow last(Predicate<IndexRow> relevant, Predicate<IndexRow> before) {
    IndexRow found = null;
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = PagedIndexRows.pivot(low, high);
      int next = middle;
      IndexRow row = null;
      while (row == null && next < high) {
        IndexRow candidate = row(next++);
        if (candidate != null && relevant.test(candidate)) { row = candidate; }
      }
      if (row != null && before.test(row)) {
        found = row;
        low = next;
      } else {
        high = middle;
      }
    }
    return found;
  }

  /**
   * Returns the encoded rows, which are valid for as long as the caller holds this object's lock.
   */
  synchronized ByteBuffer encode() {
    storeOpenRun();
    return rows.slice(0, size * IndexRow.BYTES);
  }

  /** Replaces the rows with stored ones, unless one of those is damaged. */
  synchronized void restore(ByteBuffer stored, long storedEnd) {
    int count = stored.limit() / IndexRow.BYTES;
    for (int i = 0; i < count; i++) {
      if (IndexRow.decode(IndexRow.bytesOf(stored, i), i, salt) == null) {
        return;
      }
    }
    rows = stored;
    pagedRows = null;
    size = count;
    end = storedEnd;
    openRun = null;
  }

  /** Frees the rows if they exceed one page, and from then on reads them from a stored copy. */
  synchronized void pageOut(PagedIndexRows.Source storedRows, IndexPageCache cache) {
    if (size > IndexPageCache.PAGE_ROWS) {
      closeRun();
      pagedRows = new PagedIndexRows(encode(), storedRows, cache);
      rows = ByteBuffer.allocate(0);
    }
  }

  synchronized boolean isPagedOut() {
    return pagedRows != null;
  }

  /**
   * Frees the rows of a segment that gets no more writes. The next read loads them from the file.
   */
  public synchronized void unload() {
    restore(ByteBuffer.allocate(0), SegmentHeader.SIZE);
    complete = false;
  }

  /** Records that the index has all readable entries. The writer then keeps it up to date. */
  public synchronized void markComplete() {
    complete = true;
  }

  synchronized boolean isComplete() {
    return complete;
  }

  /** Returns the byte position after the last indexed entry. */
  synchronized long end() {
    return end;
  }

  public synchronized int size() {
    return size;
  }
}
