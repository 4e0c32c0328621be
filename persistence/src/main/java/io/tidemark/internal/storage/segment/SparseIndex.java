package io.tidemark.internal.storage.segment;

import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.RecordSlice;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
  private int rowCount;

  /** Takes the place of {@link #rows} after {@link #pageOut}, and is null otherwise. */
  private @Nullable PagedIndexRows pagedRows;

  /** The position after the last indexed entry. */
  private long endPosition = SegmentHeader.SIZE;

  /** The last row, while more entries may join it. Its length is updated only when it is needed. */
  private @Nullable IndexRow openRow;

  /** Whether the last row covers the kind of batch that gets a row about every 16 KiB. */
  private boolean isOpenRowDense;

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
    for (int entryStart = entries.position();
        entryStart < entries.limit();
        entryStart += entries.getInt(entryStart + EntryFormat.LENGTH)) {
      add(entries, entryStart, position + entryStart - entries.position());
    }
  }

  /** Adds the single entry that begins at {@code entryStart} in the buffer. */
  synchronized void add(ByteBuffer bytes, int entryStart, long position) {
    if (position < endPosition) {
      return;
    }
    if (isPagedOut()) {
      // Rows in the file cannot be extended. Without them, reads merely start further back.
      unload();
    }
    int length = bytes.getInt(entryStart + EntryFormat.LENGTH);
    int payloadStart =
        entryStart + EntryFormat.HEADER_SIZE + EntryFormat.stringsLength(bytes, entryStart);
    int payloadEnd = payloadStart + bytes.getInt(entryStart + EntryFormat.PAYLOAD_LENGTH);
    int batchesStart = LogEventCodec.positionOfBatches(bytes, payloadStart, payloadEnd);
    boolean hasRecords = batchesStart >= 0;
    boolean dense = hasRecords && RecordSlice.isDivisible(bytes, batchesStart);
    if (position > endPosition || !fitsOpenRow(length, hasRecords, dense)) {
      closeOpenRow();
      long sequenceNr = bytes.getLong(entryStart + EntryFormat.SEQUENCE_NR);
      boolean compacted = hasRecords && LogEventCodec.isCompacted(bytes, payloadStart);
      List<RecordSlice> slices = List.of();
      if (dense && length > DENSE_BYTES) {
        slices =
            RecordSlice.split(
                bytes
                    .slice(entryStart, payloadEnd - entryStart)
                    .position(batchesStart - entryStart),
                DENSE_BYTES);
      }
      for (RecordSlice slice : slices) {
        putRow(
            rowCount++,
            new IndexRow(
                sequenceNr, position, slice.firstOffset(), compacted, slice.length(), slice));
      }
      if (slices.isEmpty()) {
        long baseOffset = hasRecords ? bytes.getLong(batchesStart) : -1;
        openRow = new IndexRow(sequenceNr, position, baseOffset, compacted, length, null);
        isOpenRowDense = dense;
        rowCount++;
      }
    }
    endPosition = position + length;
  }

  /**
   * Returns whether the last row can be extended to cover the next entry.
   *
   * @param dense whether the entry has the kind of batch that gets a row about every 16 KiB
   */
  private boolean fitsOpenRow(int length, boolean hasRecords, boolean dense) {
    // Start a new row at the first entry with records, because a search by offset skips rows that
    // begin without records.
    if (openRow == null || (hasRecords && !openRow.hasRecords())) {
      return false;
    }
    long usedBytes = endPosition - openRow.position();
    return isOpenRowDense ? usedBytes + length <= DENSE_BYTES : !dense && usedBytes < SPARSE_BYTES;
  }

  /** Encodes the last row with its current length, if that row is still being extended. */
  private void storeOpenRow() {
    if (openRow != null) {
      putRow(rowCount - 1, openRow.endingAt(endPosition));
    }
  }

  /** Finishes the last row, so that the next entry starts a new one. */
  private void closeOpenRow() {
    storeOpenRow();
    openRow = null;
  }

  private void putRow(int rowNumber, IndexRow row) {
    int neededBytes = (rowNumber + 1) * IndexRow.BYTES;
    if (neededBytes > rows.capacity()) {
      rows =
          ByteBuffer.allocate(neededBytes + neededBytes / 2)
              .put(0, rows, 0, rowNumber * IndexRow.BYTES);
    }
    row.encodeInto(rows, rowNumber, salt);
  }

  /** Returns the row with this number, or null if its checksum is wrong. */
  private @Nullable IndexRow row(int rowNumber) {
    if (openRow != null && rowNumber == rowCount - 1) {
      return openRow.endingAt(endPosition);
    }
    ByteBuffer bytes =
        pagedRows != null ? pagedRows.row(rowNumber) : IndexRow.bytesOf(rows, rowNumber);
    return IndexRow.decode(bytes, rowNumber, salt);
  }

  /**
   * Removes the entries at and after the position.
   *
   * @return whether the index had such entries
   */
  synchronized boolean truncateTo(long position) {
    if (endPosition <= position) {
      return false;
    }
    closeOpenRow();
    endPosition = position;
    for (; rowCount > 0; rowCount--) {
      IndexRow last = row(rowCount - 1);
      if (last != null && last.position() < position) {
        if (last.slice() == null && last.position() + last.length() > position) {
          putRow(rowCount - 1, last.endingAt(position));
        }
        break;
      }
    }
    return true;
  }

  /** Returns the position of an entry at or shortly before the sequence number. */
  public synchronized long positionBefore(long sequenceNr) {
    IndexRow found = findLastRow(row -> true, row -> row.sequenceNr() <= sequenceNr);
    return found == null ? SegmentHeader.SIZE : found.position();
  }

  /**
   * Returns the last row from which a forward read reaches the searched offset, or null if there is
   * none.
   */
  public synchronized @Nullable IndexRow rowFor(OffsetSearch search) {
    return findLastRow(
        IndexRow::hasRecords,
        row -> search.canStartAt(row.sequenceNr(), row.firstOffset(), row.compacted()));
  }

  /**
   * Finds the last row that satisfies {@code isAtOrBeforeTarget} by binary search, skipping damaged
   * and irrelevant rows. Returns null if there is none.
   */
  private @Nullable IndexRow findLastRow(
      Predicate<IndexRow> isRelevant, Predicate<IndexRow> isAtOrBeforeTarget) {
    IndexRow found = null;
    int low = 0;
    int high = rowCount;
    while (low < high) {
      int middle = PagedIndexRows.choosePivot(low, high);
      int next = middle;
      IndexRow row = null;
      while (row == null && next < high) {
        IndexRow candidate = row(next++);
        if (candidate != null && isRelevant.test(candidate)) {
          row = candidate;
        }
      }
      if (row != null && isAtOrBeforeTarget.test(row)) {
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
    storeOpenRow();
    return rows.slice(0, rowCount * IndexRow.BYTES);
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
    rowCount = count;
    endPosition = storedEnd;
    openRow = null;
  }

  /** Frees the rows if they exceed one page, and from then on reads them from a stored copy. */
  synchronized void pageOut(PagedIndexRows.Source storedRows, IndexPageCache cache) {
    if (rowCount > IndexPageCache.PAGE_ROWS) {
      closeOpenRow();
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
  synchronized long endPosition() {
    return endPosition;
  }

  public synchronized int rowCount() {
    return rowCount;
  }
}
