package io.tidemark.internal.record;

import io.tidemark.common.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a large record in a batch of its own that a leader accepts. Whether such a record fits is
 * known only after compression, and a leader limits both the size of a batch and its compression
 * ratio.
 */
public final class SingleRecordBatches {
  private SingleRecordBatches() {}

  /**
   * Returns a batch with only this record, or null if the record does not fit. The batch has the
   * requested compression, unless a leader would accept it only in another encoding.
   *
   * @param compression {@code NONE} never compresses
   */
  public static @Nullable ByteBuffer encode(
      Record record, Compression compression, int maxBatchBytes) {
    ByteBuffer plain = build(record, Compression.NONE);
    int payloadBytes = plain.remaining() - RecordBatch.HEADER_BYTES;
    if (compression != Compression.NONE
        && payloadBytes <= RecordBatches.maxDecompressedBytes(maxBatchBytes, maxBatchBytes)) {
      ByteBuffer compressed = build(record, compression);
      if (payloadBytes
          > RecordBatches.maxDecompressedBytes(compressed.remaining(), maxBatchBytes)) {
        compressed = compressWithinRatio(plain);
      }
      if (compressed.remaining() <= maxBatchBytes) {
        return compressed;
      }
    }
    // Compression enlarges random bytes, so a record may fit only without it.
    return plain.remaining() <= maxBatchBytes ? plain : null;
  }

  private static ByteBuffer build(Record record, Compression compression) {
    int maxBytes = RecordBatchBuilder.maxBytesForRecord(record.key(), record.value(), List.of());
    RecordBatchBuilder builder = new RecordBatchBuilder(compression, maxBytes);
    builder.append(record.timestamp(), record.key(), record.value(), record.headers());
    return builder.build(0, -1);
  }

  /**
   * Compresses a batch that would otherwise shrink so much that a leader takes it for a
   * decompression bomb. It uses gzip, whose encoder can leave a part of its input uncompressed.
   */
  @SuppressWarnings("ByteBufferBackingArray") // A builder's batch begins its array.
  private static ByteBuffer compressWithinRatio(ByteBuffer plain) {
    int header = RecordBatch.HEADER_BYTES;
    int payloadBytes = plain.remaining() - header;
    int storedBytes = Math.ceilDiv(payloadBytes, RecordBatches.MAX_COMPRESSION_RATIO);
    GrowableByteArray target = new GrowableByteArray(2 * storedBytes, header);
    CompressionCodec.gzipPartly(plain.array(), header, payloadBytes, storedBytes, target);
    ByteBuffer batch = target.detachBuffer().put(0, plain, 0, header);
    new BatchHeaderWriter(batch).seal(Compression.GZIP.id());
    return batch;
  }
}
