package io.tidemark.internal.record;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import io.tidemark.internal.record.encoding.ByteArrayPool;
import io.tidemark.internal.record.encoding.Utf8Length;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds a record batch in Kafka's v2 format from individual records. The records are encoded into
 * a growing array that leaves room for the batch header, so an uncompressed batch can use the array
 * without another copy.
 *
 * <p>After a build, the builder is empty and can be reused. It never modifies the key and value
 * buffers that are passed to it.
 */
public final class RecordBatchBuilder {
  private static final int ATTRIBUTE_BYTES = 1;

  private final Compression compression;
  private final GrowableByteArray records;

  /** The buffer for the compressed records, or null until the first compressed batch is built. */
  private @Nullable GrowableByteArray compressed;

  private int count;
  private long baseTimestamp;
  private long maxTimestamp;
  private long producerId = BatchLayout.NO_PRODUCER_ID;
  private short producerEpoch = BatchLayout.NO_PRODUCER_EPOCH;
  private int baseSequence = BatchLayout.NO_SEQUENCE;

  /**
   * Creates a builder that allocates its own arrays.
   *
   * @param initialBytes initial size, including the header
   */
  public RecordBatchBuilder(Compression compression, int initialBytes) {
    this.compression = compression;
    this.records = new GrowableByteArray(initialBytes, RecordBatch.HEADER_BYTES);
  }

  /**
   * Creates a builder that borrows its arrays from a pool.
   *
   * @param pool provides the arrays of uncompressed batches; the receiver of such a batch returns
   *     its array
   * @param initialBytes initial size, including the header
   */
  public RecordBatchBuilder(Compression compression, ByteArrayPool pool, int initialBytes) {
    this.compression = compression;
    this.records = new GrowableByteArray(pool, initialBytes, RecordBatch.HEADER_BYTES);
  }

  /** Sets the idempotent producer of the next batch. Without this call, the batch has none. */
  public RecordBatchBuilder setProducer(long producerId, short producerEpoch, int baseSequence) {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.baseSequence = baseSequence;
    return this;
  }

  /** Returns the current size of the batch with its header, before compression. */
  public int estimatedBytes() {
    return records.size();
  }

  /**
   * Returns the maximum size of a batch with only this record, with its header, before compression.
   */
  public static int maxBytesForRecord(
      @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
    long bodySize = bodyBytes(Varint.MAX_LONG_BYTES, 0, key, value, headers);
    return (int)
        Math.min(Integer.MAX_VALUE, RecordBatch.HEADER_BYTES + Varint.sizeOf(bodySize) + bodySize);
  }

  /**
   * Returns the maximum size that the batch would have with one more record.
   *
   * @param maxRecordBytes the result of {@link #maxBytesForRecord}
   */
  public int estimatedBytesWith(int maxRecordBytes) {
    // In this batch, the record's offset delta may take up to 4 more bytes, and its length one
    // more.
    long extraBytes = (long) maxRecordBytes - RecordBatch.HEADER_BYTES + Varint.MAX_INT_BYTES;
    return (int) Math.min(Integer.MAX_VALUE, estimatedBytes() + extraBytes);
  }

  public int count() {
    return count;
  }

  /**
   * Encodes a record and adds it to the batch. A null key or value is stored as absent, which
   * differs from empty.
   *
   * @throws RecordTooLargeException if the batch would not fit into an array. The record is then
   *     not appended
   */
  public void append(
      long timestamp, @Nullable ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers) {
    long timestampDelta = count == 0 ? 0 : timestamp - baseTimestamp;
    long bodySize = bodyBytes(Varint.sizeOf(timestampDelta), count, key, value, headers);
    long totalBytes = estimatedBytes() + Varint.sizeOf(bodySize) + bodySize;
    if (totalBytes > GrowableByteArray.MAX_BYTES) {
      throw new RecordTooLargeException(
          "a batch of %s bytes is larger than the maximum size of an array".formatted(totalBytes));
    }
    if (count == 0) {
      baseTimestamp = timestamp;
      maxTimestamp = timestamp;
    }
    maxTimestamp = Math.max(maxTimestamp, timestamp);
    records.writeVarint((int) bodySize);
    records.write(0);
    records.writeVarlong(timestampDelta);
    records.writeVarint(count);
    writeLengthPrefixed(key);
    writeLengthPrefixed(value);
    records.writeVarint(headers.size());
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      records.writeLengthPrefixed(header.key());
      writeLengthPrefixed(header.value());
    }
    count++;
  }

  /**
   * Builds a batch of all records that were appended since the last build.
   *
   * @param baseOffset 0 for a producer's batch, because the leader sets the offset
   * @param leaderEpoch −1 when unknown
   */
  public ByteBuffer build(long baseOffset, int leaderEpoch) {
    return build(baseOffset, leaderEpoch, 0);
  }

  /** Builds a control batch, which applications never see, from the appended records. */
  public ByteBuffer buildControl(long baseOffset, int leaderEpoch) {
    return build(baseOffset, leaderEpoch, BatchLayout.CONTROL_BIT);
  }

  /**
   * Builds a batch for a producer's transaction from the appended records. The leader sets its
   * offset and epoch.
   */
  public ByteBuffer buildTransactional() {
    return build(0, -1, BatchLayout.TRANSACTIONAL_BIT);
  }

  ByteBuffer build(long baseOffset, int leaderEpoch, int attributeBits) {
    if (count == 0) {
      throw new IllegalStateException("cannot build a batch without records");
    }
    ByteBuffer batch = compress().detachBuffer();
    new BatchHeaderWriter(batch)
        .writeOffsetsAndEpoch(baseOffset, count - 1, leaderEpoch)
        .writeCountAndTimestamps(count, baseTimestamp, maxTimestamp)
        .writeProducer(producerId, producerEpoch, baseSequence)
        .seal(compression.id() | attributeBits);
    clear();
    return batch;
  }

  /** Compresses the records if a codec is set, and returns the buffer that holds the result. */
  private GrowableByteArray compress() {
    if (compression == Compression.NONE) {
      return records;
    }
    if (compressed == null) {
      compressed = new GrowableByteArray(records.size() / 2, RecordBatch.HEADER_BYTES);
    }
    compressed.clear();
    CompressionCodec.of(compression).compress(records, compressed);
    return compressed;
  }

  /**
   * Resets the builder, including the producer's fields, because a batch that repeated the previous
   * sequence number would look like a retry.
   */
  private void clear() {
    records.clear();
    count = 0;
    setProducer(BatchLayout.NO_PRODUCER_ID, BatchLayout.NO_PRODUCER_EPOCH, BatchLayout.NO_SEQUENCE);
  }

  private void writeLengthPrefixed(@Nullable ByteBuffer bytes) {
    if (bytes == null) {
      records.writeVarint(-1);
    } else {
      records.writeVarint(bytes.remaining());
      records.write(bytes);
    }
  }

  /**
   * Returns the size of a record without its length field. It is a long, because many headers can
   * exceed an int.
   */
  private static long bodyBytes(
      int timestampDeltaBytes,
      int offsetDelta,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers) {
    long bytes = (long) ATTRIBUTE_BYTES + timestampDeltaBytes + Varint.sizeOf(offsetDelta);
    bytes += lengthPrefixedSize(key) + lengthPrefixedSize(value) + Varint.sizeOf(headers.size());
    for (int i = 0; i < headers.size(); i++) {
      int nameBytes = Utf8Length.length(headers.get(i).key());
      bytes +=
          Varint.sizeOf(nameBytes) + (long) nameBytes + lengthPrefixedSize(headers.get(i).value());
    }
    return bytes;
  }

  private static long lengthPrefixedSize(@Nullable ByteBuffer bytes) {
    return bytes == null ? 1 : Varint.sizeOf(bytes.remaining()) + (long) bytes.remaining();
  }
}
