package io.tidemark.internal.record;

import static io.tidemark.internal.record.BatchLayout.ATTRIBUTES;
import static io.tidemark.internal.record.BatchLayout.BASE_OFFSET;
import static io.tidemark.internal.record.BatchLayout.BASE_SEQUENCE;
import static io.tidemark.internal.record.BatchLayout.BASE_TIMESTAMP;
import static io.tidemark.internal.record.BatchLayout.COMPRESSION_MASK;
import static io.tidemark.internal.record.BatchLayout.CONTROL_BIT;
import static io.tidemark.internal.record.BatchLayout.CRC;
import static io.tidemark.internal.record.BatchLayout.LAST_OFFSET_DELTA;
import static io.tidemark.internal.record.BatchLayout.LEADER_EPOCH;
import static io.tidemark.internal.record.BatchLayout.LENGTH;
import static io.tidemark.internal.record.BatchLayout.LENGTH_PREFIX;
import static io.tidemark.internal.record.BatchLayout.LOG_APPEND_TIME_BIT;
import static io.tidemark.internal.record.BatchLayout.MAGIC;
import static io.tidemark.internal.record.BatchLayout.MAGIC_V2;
import static io.tidemark.internal.record.BatchLayout.MAX_TIMESTAMP;
import static io.tidemark.internal.record.BatchLayout.NO_PRODUCER_ID;
import static io.tidemark.internal.record.BatchLayout.NO_SEQUENCE;
import static io.tidemark.internal.record.BatchLayout.PRODUCER_EPOCH;
import static io.tidemark.internal.record.BatchLayout.PRODUCER_ID;
import static io.tidemark.internal.record.BatchLayout.RECORDS;
import static io.tidemark.internal.record.BatchLayout.RECORD_COUNT;
import static io.tidemark.internal.record.BatchLayout.TRANSACTIONAL_BIT;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.decompression.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of one record batch in Kafka's v2 format, the unit in which records are
 * produced, replicated and stored. It copies no bytes.
 *
 * <p>A view only guarantees that the header and the declared size fit into the buffer. Call {@link
 * #validate} before you trust the batch.
 */
public final class RecordBatch {
  public static final int HEADER_BYTES = RECORDS;

  /**
   * The default limit on a batch's decompressed size. It is large enough for any reasonable batch,
   * and small enough to make a decompression bomb harmless.
   */
  static final int DEFAULT_MAX_DECOMPRESSED_BYTES = 64 * 1024 * 1024;

  /**
   * Exactly the bytes of this batch, big-endian, at position 0. It is only read with absolute
   * indices.
   */
  private final ByteBuffer bytes;

  private RecordBatch(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  /**
   * Returns the batch at an absolute position of a buffer. Does not change the buffer's position.
   *
   * @throws CorruptRecordException if the position has no complete v2 batch
   */
  public static RecordBatch at(ByteBuffer buffer, int position) {
    long remaining = (long) buffer.limit() - position;
    if (position < 0 || remaining < HEADER_BYTES) {
      throw new CorruptRecordException(
          "position %s: only %s bytes left, but a batch header has %s"
              .formatted(position, remaining, HEADER_BYTES));
    }
    // A slice is big-endian, whatever the byte order of its source.
    ByteBuffer rest = buffer.slice(position, (int) remaining);
    long offset = rest.getLong(BASE_OFFSET);
    byte magic = rest.get(MAGIC);
    if (magic != MAGIC_V2) {
      throw new CorruptRecordException(
          "batch at offset %s has magic %s; only %s is supported"
              .formatted(offset, magic, MAGIC_V2));
    }
    long size = (long) rest.getInt(LENGTH) + LENGTH_PREFIX;
    if (size < HEADER_BYTES || size > remaining) {
      throw new CorruptRecordException(
          "batch at offset %s declares a size of %s bytes; it must be between %s and the %s bytes left"
              .formatted(offset, size, HEADER_BYTES, remaining));
    }
    return new RecordBatch(rest.slice(0, (int) size));
  }

  /**
   * Returns the producer ID of the buffer's first batch without validating it, or −1 if the buffer
   * is shorter than a batch header.
   */
  public static long peekProducerId(ByteBuffer batches) {
    return batches.remaining() < HEADER_BYTES
        ? NO_PRODUCER_ID
        : batches.slice().getLong(PRODUCER_ID);
  }

  /** Returns whether the buffer's first batch is compressed, without validating it. */
  public static boolean isFirstBatchCompressed(ByteBuffer batches) {
    return batches.remaining() >= HEADER_BYTES
        && (batches.slice().getShort(ATTRIBUTES) & BatchLayout.COMPRESSION_MASK) != 0;
  }

  public long baseOffset() {
    return bytes.getLong(BASE_OFFSET);
  }

  public int sizeInBytes() {
    return bytes.capacity();
  }

  /** Returns the epoch of the leader that appended the batch, or −1 if no leader has set it yet. */
  public int leaderEpoch() {
    return bytes.getInt(LEADER_EPOCH);
  }

  public byte magic() {
    return bytes.get(MAGIC);
  }

  public int crc() {
    return bytes.getInt(CRC);
  }

  /** Returns the number of bytes, counted from the end of the batch, that its checksum covers. */
  public int checksummedBytes() {
    return sizeInBytes() - ATTRIBUTES;
  }

  public short attributes() {
    return bytes.getShort(ATTRIBUTES);
  }

  public int lastOffsetDelta() {
    return bytes.getInt(LAST_OFFSET_DELTA);
  }

  public long lastOffset() {
    return baseOffset() + lastOffsetDelta();
  }

  public long nextOffset() {
    return lastOffset() + 1;
  }

  public long baseTimestamp() {
    return bytes.getLong(BASE_TIMESTAMP);
  }

  public long maxTimestamp() {
    return bytes.getLong(MAX_TIMESTAMP);
  }

  public long producerId() {
    return bytes.getLong(PRODUCER_ID);
  }

  public short producerEpoch() {
    return bytes.getShort(PRODUCER_EPOCH);
  }

  public int baseSequence() {
    return bytes.getInt(BASE_SEQUENCE);
  }

  /**
   * Returns the sequence number of the last record, or −1 if the batch has no sequence numbers.
   * They wrap from 2³¹−1 to 0.
   */
  public int lastSequence() {
    int base = baseSequence();
    if (base == NO_SEQUENCE) {
      return NO_SEQUENCE;
    }
    // Clearing the sign bit is the remainder of a division by 2³¹, even if the sum has
    // overflowed.
    return (base + lastOffsetDelta()) & Integer.MAX_VALUE;
  }

  public int recordCount() {
    return bytes.getInt(RECORD_COUNT);
  }

  /**
   * Returns the codec with which the records are compressed.
   *
   * @throws CorruptRecordException if the codec is unknown
   */
  public Compression compression() {
    return CompressionCodec.compressionOf(attributes());
  }

  public boolean isControl() {
    return (attributes() & CONTROL_BIT) != 0;
  }

  public boolean isTransactional() {
    return (attributes() & TRANSACTIONAL_BIT) != 0;
  }

  public boolean hasProducerId() {
    return producerId() > NO_PRODUCER_ID;
  }

  public boolean checksumMatches() {
    return crc() == computeCrc();
  }

  /**
   * Checks the header's values and the checksum, but not the records.
   *
   * @throws CorruptRecordException when the batch is invalid; the message names the offset and the
   *     reason
   */
  public void validate() {
    checkOffsetsAndCount();
    int computed = computeCrc();
    if (crc() != computed) {
      throw corrupt(
          "checksum mismatch: the header has %08x, the bytes give %08x".formatted(crc(), computed));
    }
    compression();
  }

  /** Returns a read-only view of exactly this batch's bytes. */
  public ByteBuffer buffer() {
    return bytes.asReadOnlyBuffer();
  }

  /**
   * Returns whether this batch directly follows the other one in memory, as batches that were
   * parsed from one buffer do.
   */
  public boolean directlyFollows(RecordBatch other) {
    return bytes.hasArray()
        && other.bytes.hasArray()
        && bytes.array() == other.bytes.array()
        && bytes.arrayOffset() == other.bytes.arrayOffset() + other.sizeInBytes();
  }

  /**
   * Returns a read-only view of this batch and of the given number of bytes that follow it in the
   * same array.
   */
  ByteBuffer bufferExtendedBy(int followingBytes) {
    return ByteBuffer.wrap(bytes.array(), bytes.arrayOffset(), sizeInBytes() + followingBytes)
        .slice()
        .asReadOnlyBuffer();
  }

  /** Appends this batch to the buffer with a new offset and epoch, and returns the copy. */
  RecordBatch copyTo(ByteBuffer target, long baseOffset, int leaderEpoch) {
    checkLastOffsetDelta();
    ByteBuffer copy = target.slice(target.position(), sizeInBytes());
    target.put(bytes.duplicate());
    return new RecordBatch(copy.putLong(BASE_OFFSET, baseOffset).putInt(LEADER_EPOCH, leaderEpoch));
  }

  /** Returns whether the batch is in a writable array that is not much larger than the batch. */
  public boolean fillsItsArray() {
    return bytes.hasArray() && bytes.array().length - sizeInBytes() < sizeInBytes() / 4;
  }

  /** Sets the base offset and leader epoch in place. No other view may share the batch's bytes. */
  ByteBuffer setOffsetAndEpoch(long baseOffset, int leaderEpoch) {
    checkLastOffsetDelta();
    return bytes.putLong(BASE_OFFSET, baseOffset).putInt(LEADER_EPOCH, leaderEpoch).duplicate();
  }

  /** Returns the batch with the leader's time as the timestamp of all records (KIP-32). */
  public RecordBatch withLogAppendTime(long timestamp) {
    return withAttributesAndMaxTimestamp(attributes() | LOG_APPEND_TIME_BIT, timestamp);
  }

  /** Returns a copy with another producer, and a new checksum. */
  public RecordBatch withProducerId(long producerId) {
    ByteBuffer copy = ByteBuffer.allocate(sizeInBytes()).put(bytes.duplicate()).flip();
    return withChecksum(copy.putLong(PRODUCER_ID, producerId));
  }

  /** Returns the bytes of a copy with another producer and sequence number, and a new checksum. */
  public ByteBuffer copyForProducer(
      long producerId, short producerEpoch, int baseSequence, boolean isTransactional) {
    ByteBuffer copy = ByteBuffer.allocate(sizeInBytes()).put(bytes.duplicate()).flip();
    new BatchHeaderWriter(copy)
        .writeProducer(producerId, producerEpoch, baseSequence)
        .seal((attributes() & COMPRESSION_MASK) | (isTransactional ? TRANSACTIONAL_BIT : 0));
    return copy;
  }

  /** Returns the batch with this largest timestamp, and only with flags that a producer may set. */
  RecordBatch withCreateTime(long maxTimestamp) {
    return withAttributesAndMaxTimestamp(
        attributes() & (COMPRESSION_MASK | TRANSACTIONAL_BIT), maxTimestamp);
  }

  /**
   * Returns a batch with these attributes and this timestamp. Changes are made in a copy, because
   * the producer may send the original bytes again.
   */
  private RecordBatch withAttributesAndMaxTimestamp(int attributes, long maxTimestamp) {
    if (attributes == attributes() && maxTimestamp == maxTimestamp()) {
      return this;
    }
    ByteBuffer copy = ByteBuffer.allocate(sizeInBytes()).put(bytes.duplicate()).flip();
    copy.putShort(ATTRIBUTES, (short) attributes).putLong(MAX_TIMESTAMP, maxTimestamp);
    return withChecksum(copy);
  }

  private static RecordBatch withChecksum(ByteBuffer copy) {
    RecordBatch changed = new RecordBatch(copy);
    copy.putInt(CRC, changed.computeCrc());
    return changed;
  }

  /** Returns the records. A compressed batch may take at most 64 MiB after decompression. */
  public List<Record> records() {
    return records(DEFAULT_MAX_DECOMPRESSED_BYTES);
  }

  /**
   * Returns the records of this batch. Reading a batch that was not validated is safe, but its
   * records may be wrong.
   *
   * @param maxDecompressedBytes maximum size of a compressed batch after decompression
   * @throws CorruptRecordException if the records cannot be read, or exceed the maximum
   */
  public List<Record> records(int maxDecompressedBytes) {
    RecordReader reader = reader(maxDecompressedBytes);
    List<Record> records = new ArrayList<>(recordCount());
    while (reader.next()) {
      records.add(reader.record());
    }
    return Collections.unmodifiableList(records);
  }

  /**
   * Returns whether the batch contains a record at or after the offset, which compaction may have
   * made false even within its offset range. The offset must not exceed the batch's last offset.
   */
  public boolean hasRecordFrom(long offset) {
    if (recordCount() > Math.max(0, offset - baseOffset())) {
      return true;
    }
    for (RecordReader record = reader(); record.next(); ) {
      if (record.offset() >= offset) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a reader that decodes the records one at a time, with the same size limit as {@link
   * #records()}.
   */
  public RecordReader reader() {
    return reader(DEFAULT_MAX_DECOMPRESSED_BYTES);
  }

  /** Returns a reader after checking that the record count is possible for the number of bytes. */
  RecordReader reader(int maxDecompressedBytes) {
    checkOffsetsAndCount();
    ByteBuffer payload = bytes.slice(RECORDS, sizeInBytes() - RECORDS).asReadOnlyBuffer();
    // Compaction can leave a batch without records and without a compressed frame.
    if (payload.hasRemaining() || recordCount() > 0) {
      try {
        payload = CompressionCodec.of(compression()).decompress(payload, maxDecompressedBytes);
      } catch (CorruptRecordException | InvalidPayloadException e) {
        throw corrupt(String.valueOf(e.getMessage()), e);
      }
    }
    boolean logAppendTime = (attributes() & LOG_APPEND_TIME_BIT) != 0;
    long timestamp = logAppendTime ? maxTimestamp() : baseTimestamp();
    return new RecordReader(
        payload, recordCount(), baseOffset(), lastOffsetDelta(), timestamp, logAppendTime);
  }

  CorruptRecordException corrupt(String reason) {
    return corrupt(reason, null);
  }

  private CorruptRecordException corrupt(String reason, @Nullable Throwable cause) {
    return CorruptRecordException.inBatch(baseOffset(), reason, cause);
  }

  /**
   * Checks that the header's offsets are neither negative nor overflowing, and that the record
   * count fits into their range.
   */
  private void checkOffsetsAndCount() {
    if (baseOffset() < 0) {
      throw corrupt("negative base offset");
    }
    checkLastOffsetDelta();
    if (baseOffset() > Long.MAX_VALUE - 1 - lastOffsetDelta()) {
      throw corrupt("last offset delta %s overflows".formatted(lastOffsetDelta()));
    }
    // Compaction removes records and keeps the offset range, so there may be fewer records than
    // offsets.
    if (recordCount() < 0 || recordCount() > lastOffsetDelta() + 1L) {
      throw corrupt(
          "%s records do not fit a last offset delta of %s"
              .formatted(recordCount(), lastOffsetDelta()));
    }
  }

  /** Rejects a negative last offset delta, which would give later batches overlapping offsets. */
  private void checkLastOffsetDelta() {
    if (lastOffsetDelta() < 0) {
      throw corrupt("negative last offset delta %s".formatted(lastOffsetDelta()));
    }
  }

  private int computeCrc() {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(ATTRIBUTES, checksummedBytes()));
    return (int) crc.getValue();
  }
}
