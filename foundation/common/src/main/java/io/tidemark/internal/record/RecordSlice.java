package io.tidemark.internal.record;

import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes a byte range within stored record batches that can be read and verified on its own.
 *
 * <p>A batch of the replicated journal can hold the events of hundreds of entities, and its
 * checksum covers all of them. So that one event can be loaded without reading the whole batch, the
 * index of a local journal file divides the batches into slices, which are cut between two records.
 * A slice has its own checksum, and repeats the header fields that are needed to decode its
 * records.
 *
 * @param firstOffset the lowest offset that the slice covers
 * @param position the position of its first byte in the buffer that was split
 * @param crc the CRC-32C of its bytes
 * @param continued the header fields of the batch in whose middle this slice begins, or {@link
 *     ContinuedBatch#NONE} if the slice begins with a new batch
 */
public record RecordSlice(
    long firstOffset, int position, int length, int crc, ContinuedBatch continued) {

  /**
   * The batch within which a slice begins.
   *
   * @param remainingBytes the distance from the start of the slice to the end of the batch
   */
  public record ContinuedBatch(long baseOffset, long baseTimestamp, int remainingBytes) {
    public static final ContinuedBatch NONE =
        new ContinuedBatch(/* baseOffset= */ 0, /* baseTimestamp= */ 0, /* remainingBytes= */ 0);
  }

  /**
   * Returns whether the batch at the position looks like those that state machines and the
   * replicated journal write: uncompressed, and without flags or a producer ID. Only such batches
   * are cut.
   */
  public static boolean isDivisible(ByteBuffer bytes, int position) {
    return bytes.getShort(position + BatchLayout.ATTRIBUTES) == 0
        && bytes.getLong(position + BatchLayout.PRODUCER_ID) == BatchLayout.NO_PRODUCER_ID;
  }

  /**
   * Divides the batches between the buffer's position and its limit. A slice exceeds {@code
   * maxBytes} only if it consists of a single record or indivisible batch.
   *
   * @return an empty list if the bytes are not record batches
   */
  public static List<RecordSlice> split(ByteBuffer batches, int maxBytes) {
    try {
      return new Splitter(batches.duplicate(), maxBytes).split();
    } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException e) {
      return List.of();
    }
  }

  /**
   * Returns the batch that covers an offset, without the records that lie in other slices. Of a
   * batch that was cut, only the base offset and the records are those of the original.
   *
   * @param bytes the bytes of this slice, from position 0
   * @return null if the checksum is wrong, or the slice does not cover the offset
   */
  public @Nullable RecordBatch batchAt(ByteBuffer bytes, long offset) {
    if (offset < firstOffset
        || bytes.limit() != length
        || Crc32cCombiner.checksum(bytes, 0, length) != crc) {
      return null;
    }
    int start = Math.min(length, continued.remainingBytes());
    RecordBatch batch = null;
    if (start != 0) {
      batch =
          assembleBatch(bytes.slice(0, start), continued.baseOffset(), continued.baseTimestamp());
    }
    while (start < length && bytes.getLong(start + BatchLayout.BASE_OFFSET) <= offset) {
      int end = endOfBatch(bytes, start);
      int recordsStart = start + BatchLayout.RECORDS;
      if (end <= length) {
        batch = RecordBatch.at(bytes, start);
      } else {
        // The batch continues in the next slice.
        batch =
            assembleBatch(
                bytes.slice(recordsStart, length - recordsStart),
                bytes.getLong(start + BatchLayout.BASE_OFFSET),
                bytes.getLong(start + BatchLayout.BASE_TIMESTAMP));
      }
      start = end;
    }
    return batch != null && offset < batch.nextOffset() ? batch : null;
  }

  /**
   * Builds a valid batch from some of the encoded records of a larger batch, by giving them a new
   * header.
   */
  private static RecordBatch assembleBatch(
      ByteBuffer records, long baseOffset, long baseTimestamp) {
    int count = 0;
    int lastRecordStart = 0;
    for (int start = 0; start < records.limit(); start = endOfRecord(records, start)) {
      lastRecordStart = start;
      count++;
    }
    ByteBuffer batch = ByteBuffer.allocate(BatchLayout.RECORDS + records.limit());
    batch.put(BatchLayout.RECORDS, records, 0, records.limit());
    new BatchHeaderWriter(batch)
        .writeOffsetsAndEpoch(baseOffset, readOffsetDelta(records, lastRecordStart), -1)
        .writeCountAndTimestamps(count, baseTimestamp, baseTimestamp)
        .writeProducer(
            BatchLayout.NO_PRODUCER_ID, BatchLayout.NO_PRODUCER_EPOCH, BatchLayout.NO_SEQUENCE)
        .seal(0);
    return RecordBatch.at(batch, 0);
  }

  private static int endOfBatch(ByteBuffer bytes, int start) {
    return start + BatchLayout.LENGTH_PREFIX + bytes.getInt(start + BatchLayout.LENGTH);
  }

  private static int endOfRecord(ByteBuffer bytes, int start) {
    int length = (int) Varint.get(bytes.position(start));
    return bytes.position() + length;
  }

  private static int readOffsetDelta(ByteBuffer bytes, int recordStart) {
    // The record's length, attributes and timestamp come first.
    Varint.get(bytes.position(recordStart));
    bytes.get();
    Varint.get(bytes);
    return (int) Varint.get(bytes);
  }

  /**
   * Finds the slice boundaries. It runs on the write path, so it skips over the records' content.
   */
  private static final class Splitter {
    private final ByteBuffer bytes;
    private final int maxBytes;
    private final List<RecordSlice> slices = new ArrayList<>();
    private int start;
    private long firstOffset;
    private ContinuedBatch continued = ContinuedBatch.NONE;

    Splitter(ByteBuffer bytes, int maxBytes) {
      this.bytes = bytes;
      this.maxBytes = maxBytes;
      this.start = bytes.position();
      this.firstOffset = bytes.getLong(start + BatchLayout.BASE_OFFSET);
    }

    List<RecordSlice> split() {
      for (int batchStart = start;
          batchStart < bytes.limit();
          batchStart = endOfBatch(bytes, batchStart)) {
        int end = endOfBatch(bytes, batchStart);
        requireBetween(batchStart + BatchLayout.RECORDS, end, bytes.limit());
        if (end - start > maxBytes) {
          splitBatch(batchStart, end);
        }
      }
      endSliceAt(bytes.limit());
      return slices;
    }

    /**
     * Begins a new slice before the batch, or between its records, wherever the current slice would
     * otherwise exceed the maximum size.
     */
    private void splitBatch(int batchStart, int end) {
      long baseOffset = bytes.getLong(batchStart + BatchLayout.BASE_OFFSET);
      int recordsStart = batchStart + BatchLayout.RECORDS;
      boolean divisible = recordsStart < end && isDivisible(bytes, batchStart);
      for (int cutPosition = batchStart; cutPosition < end; ) {
        // The header stays together with the first record.
        int next = divisible ? endOfRecord(bytes, Math.max(cutPosition, recordsStart)) : end;
        requireBetween(cutPosition + 1, next, end);
        if (next - start > maxBytes && cutPosition > start) {
          endSliceAt(cutPosition);
          if (cutPosition == batchStart) {
            firstOffset = baseOffset;
            continued = ContinuedBatch.NONE;
          } else {
            firstOffset = baseOffset + readOffsetDelta(bytes, cutPosition);
            continued =
                new ContinuedBatch(
                    baseOffset,
                    bytes.getLong(batchStart + BatchLayout.BASE_TIMESTAMP),
                    end - cutPosition);
          }
        }
        cutPosition = next;
      }
    }

    private void endSliceAt(int end) {
      slices.add(
          new RecordSlice(
              firstOffset,
              start,
              end - start,
              Crc32cCombiner.checksum(bytes, start, end),
              continued));
      start = end;
    }

    private static void requireBetween(int min, int position, int max) {
      if (position < min || position > max) {
        throw new IllegalArgumentException("a length field points outside of its batch");
      }
    }
  }
}
