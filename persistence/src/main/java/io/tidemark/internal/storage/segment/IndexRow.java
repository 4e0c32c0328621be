package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.RecordSlice;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One row of the index ({@link SparseIndex}) that locates records in a segment file of the journal.
 * A row points either to a run of consecutive entries (persisted events), or to a slice, which is a
 * part of one large entry that has its own checksum and can be read separately.
 *
 * @param sequenceNr the sequence number of the first entry
 * @param position the position of that entry in the segment
 * @param firstOffset the offset at which the row's records begin; negative if it has no records
 * @param compacted whether compaction wrote the first entry
 * @param length the size of the run or the slice in bytes
 * @param slice null for a run. The position of a slice is relative to its entry
 */
public record IndexRow(
    long sequenceNr,
    long position,
    long firstOffset,
    boolean compacted,
    int length,
    @Nullable RecordSlice slice) {
  static final int BYTES = 56;
  private static final int CRC_POSITION = BYTES - Integer.BYTES;

  /** The zeros that are stored in the slice's fields if a row points to whole entries. */
  private static final RecordSlice NO_SLICE =
      new RecordSlice(
          /* firstOffset= */ 0,
          /* position= */ 0,
          /* length= */ 0,
          /* crc= */ 0,
          RecordSlice.ContinuedBatch.NONE);

  boolean hasRecords() {
    return firstOffset >= 0;
  }

  /** Returns a copy of this row whose entries end at the given byte position in the segment. */
  IndexRow endingAt(long endPosition) {
    return new IndexRow(
        sequenceNr, position, firstOffset, compacted, (int) (endPosition - position), null);
  }

  /**
   * Encodes this row at its place among the rows. Its checksum includes the segment's random salt,
   * to detect rows of other segments.
   */
  void encodeInto(ByteBuffer rows, int rowNumber, int salt) {
    ByteBuffer out = bytesOf(rows, rowNumber);
    RecordSlice storedSlice = slice == null ? NO_SLICE : slice;
    RecordSlice.ContinuedBatch batch = storedSlice.continued();
    out.putLong(sequenceNr).putLong(position).putLong(firstOffset);
    out.putInt(compacted ? -length : length)
        .putInt(storedSlice.position())
        .putInt(storedSlice.crc());
    out.putInt(batch.remainingBytes());
    out.putInt(batch.remainingBytes() == 0 ? 0 : (int) (firstOffset - batch.baseOffset()));
    out.putLong(batch.baseTimestamp());
    out.putInt(checksum(out, rowNumber, salt));
  }

  /** Returns the bytes of one of several encoded rows. */
  static ByteBuffer bytesOf(ByteBuffer rows, int rowNumber) {
    return rows.slice(rowNumber * BYTES, BYTES);
  }

  /** Decodes the row that has this number in its index, or returns null if it is damaged. */
  static @Nullable IndexRow decode(ByteBuffer in, int rowNumber, int salt) {
    if (in.getInt(CRC_POSITION) != checksum(in, rowNumber, salt)) {
      return null;
    }
    long sequenceNr = in.getLong();
    long position = in.getLong();
    long offset = in.getLong();
    int signedLength = in.getInt();
    int length = Math.abs(signedLength);
    int slicePosition = in.getInt();
    int crc = in.getInt();
    int remainingBytes = in.getInt();
    var batch = new RecordSlice.ContinuedBatch(offset - in.getInt(), in.getLong(), remainingBytes);
    RecordSlice slice =
        slicePosition == 0 ? null : new RecordSlice(offset, slicePosition, length, crc, batch);
    return new IndexRow(sequenceNr, position, offset, signedLength < 0, length, slice);
  }

  private static int checksum(ByteBuffer row, int rowNumber, int salt) {
    return Crc32cCombiner.checksum(row, 0, CRC_POSITION) ^ salt ^ rowNumber;
  }
}
