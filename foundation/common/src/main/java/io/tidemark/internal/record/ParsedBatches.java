package io.tidemark.internal.record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A buffer of complete record batches, together with a cached list of the individual batches. An
 * append passes through several components that each need that list, and sharing it avoids parsing
 * the buffer repeatedly. Instances are thread-safe, and equal if their bytes are equal.
 */
public final class ParsedBatches {
  private final ByteBuffer buffer;

  /**
   * The parsed batches, or null until they are needed. The list is immutable, so threads may race
   * to set it.
   */
  private @Nullable List<RecordBatch> list;

  /**
   * Wraps a buffer of batches, which are parsed on first use. Neither the buffer's content nor its
   * position may change afterwards.
   *
   * @param buffer the batches; neither its content nor its position may change afterwards
   */
  public ParsedBatches(ByteBuffer buffer) {
    this.buffer = buffer;
  }

  /**
   * Wraps a buffer that is already parsed. The list must contain exactly the buffer's batches.
   *
   * @param list exactly the batches of the buffer
   */
  public ParsedBatches(ByteBuffer buffer, List<RecordBatch> list) {
    this.buffer = buffer;
    this.list = List.copyOf(list);
  }

  /**
   * Copies batches into one buffer, with consecutive offsets and the leader's epoch. The checksum
   * covers neither, so it stays valid.
   */
  public static ParsedBatches assignOffsets(
      List<RecordBatch> batches, long baseOffset, int leaderEpoch) {
    int bytes = 0;
    for (RecordBatch batch : batches) {
      bytes += batch.sizeInBytes();
    }
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    List<RecordBatch> copies = new ArrayList<>(batches.size());
    long offset = baseOffset;
    for (RecordBatch batch : batches) {
      copies.add(batch.copyTo(buffer, offset, leaderEpoch));
      offset = Math.addExact(offset, batch.lastOffsetDelta() + 1L);
    }
    return new ParsedBatches(buffer.flip(), copies);
  }

  /**
   * Writes the base offset and the leader epoch into the batch's own bytes, instead of into a copy
   * as {@link #assignOffsets} does.
   */
  public static ParsedBatches assignOffsetsInPlace(
      RecordBatch batch, long baseOffset, int leaderEpoch) {
    return new ParsedBatches(batch.setOffsetAndEpoch(baseOffset, leaderEpoch), List.of(batch));
  }

  /**
   * Returns the shared buffer. Read it through {@link ByteBuffer#duplicate()}, because its position
   * must not change.
   */
  public ByteBuffer buffer() {
    return buffer;
  }

  /**
   * Returns the individual batches, and parses them on the first call.
   *
   * @throws CorruptRecordException if the bytes are not whole batches
   */
  public List<RecordBatch> list() {
    List<RecordBatch> parsed = list;
    if (parsed == null) {
      parsed = List.copyOf(RecordBatches.parse(buffer));
      list = parsed;
    }
    return parsed;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ParsedBatches that && buffer.equals(that.buffer);
  }

  @Override
  public int hashCode() {
    return buffer.hashCode();
  }

  @Override
  public String toString() {
    return buffer.remaining() + " bytes";
  }

  /**
   * Parses a buffer of batches, and returns a copy in which they have consecutive offsets and the
   * leader epoch.
   */
  public static ByteBuffer parseAndAssignOffsets(
      ByteBuffer batches, long baseOffset, int leaderEpoch) {
    return assignOffsets(RecordBatches.parse(batches), baseOffset, leaderEpoch).buffer();
  }
}
