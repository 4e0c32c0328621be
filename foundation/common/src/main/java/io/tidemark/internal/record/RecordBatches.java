package io.tidemark.internal.record;

import io.tidemark.internal.record.decompression.DecompressionLimitException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Splits, joins and trims buffers that contain consecutive record batches, as in produce requests
 * and fetch responses. It also validates a producer's batches before the leader appends them, so
 * that malformed or oversized records never enter the log.
 */
public final class RecordBatches {
  static final int MAX_COMPRESSION_RATIO = 64;
  private static final int MAX_BYTES_BY_RATIO = 16 << 20;

  private RecordBatches() {}

  /**
   * Returns the batches between a buffer's position and its limit. Does not change either.
   *
   * @throws CorruptRecordException if the bytes are not whole batches
   */
  public static List<RecordBatch> parse(ByteBuffer buffer) {
    List<RecordBatch> batches = new ArrayList<>();
    int position = buffer.position();
    while (position < buffer.limit()) {
      RecordBatch batch = RecordBatch.at(buffer, position);
      batches.add(batch);
      position += batch.sizeInBytes();
    }
    return batches;
  }

  /**
   * Joins the batches in one buffer. Copies them only if one does not directly follow the previous
   * one ({@link RecordBatch#directlyFollows}).
   */
  public static ByteBuffer join(List<RecordBatch> batches) {
    if (batches.size() == 1) {
      return batches.get(0).buffer();
    }
    int bytes = 0;
    boolean areContiguous = true;
    for (int i = 0; i < batches.size(); i++) {
      bytes += batches.get(i).sizeInBytes();
      areContiguous &= i == 0 || batches.get(i).directlyFollows(batches.get(i - 1));
    }
    if (areContiguous && bytes > 0) {
      return batches.get(0).bufferExtendedBy(bytes - batches.get(0).sizeInBytes());
    }
    ByteBuffer joined = ByteBuffer.allocate(bytes);
    batches.forEach(batch -> joined.put(batch.buffer()));
    return joined.flip();
  }

  /**
   * Returns the batches from an offset up to the first gap, without a copy. A reader that continued
   * after a gap would skip records without noticing. Returns an empty buffer when the offset itself
   * is missing.
   *
   * @throws CorruptRecordException if the bytes are not whole batches
   */
  public static ByteBuffer upToGap(ByteBuffer batches, long fromOffset) {
    int end = batches.position();
    long expectedOffset = fromOffset;
    for (RecordBatch batch : parse(batches)) {
      if (batch.baseOffset() > expectedOffset) {
        return batches.duplicate().limit(end);
      }
      expectedOffset = batch.nextOffset();
      end += batch.sizeInBytes();
    }
    return batches;
  }

  /** Returns the first batches that fit into the size, but at least one, without a copy. */
  public static ByteBuffer limitToBytes(ByteBuffer batches, int maxBytes) {
    if (batches.remaining() <= maxBytes) {
      return batches;
    }
    int bytes = 0;
    for (RecordBatch batch : parse(batches)) {
      if (bytes > 0 && bytes + batch.sizeInBytes() > maxBytes) {
        break;
      }
      bytes += batch.sizeInBytes();
    }
    return batches.slice(batches.position(), bytes);
  }

  /**
   * Parses and validates a producer's batches before the leader appends them. Searches and
   * retention rely on batch headers, so a batch is returned as a corrected copy if its header has
   * the wrong maximum timestamp, or flags that only a broker may set.
   *
   * @param maxRecordBatchBytes the topic's maximum batch size in bytes
   * @throws RecordTooLargeException if a batch is larger, its records exceed {@link
   *     #maxDecompressedBytes}, or one has more than {@link RecordReader#MAX_HEADERS} headers
   * @throws CorruptRecordException if a producer must not send such a batch; with INVALID_RECORD if
   *     its checksum is right
   */
  public static List<RecordBatch> validateProduced(ByteBuffer batches, int maxRecordBatchBytes) {
    return validateProduced(batches, maxRecordBatchBytes, /* needsKeys= */ false, bytes -> {});
  }

  /**
   * Validates a producer's batches, and reports their decompressed sizes so that the caller can
   * limit its work.
   *
   * @param needsKeys whether each record must have a key, as in a compacted topic
   * @param onDecompressedSize receives the size of each batch's records
   */
  public static List<RecordBatch> validateProduced(
      ByteBuffer batches,
      int maxRecordBatchBytes,
      boolean needsKeys,
      IntConsumer onDecompressedSize) {
    List<RecordBatch> produced = parse(batches);
    if (produced.isEmpty()) {
      throw new CorruptRecordException("the request has no batches");
    }
    for (int i = 0; i < produced.size(); i++) {
      RecordBatch batch = produced.get(i);
      if (batch.sizeInBytes() > maxRecordBatchBytes) {
        throw new RecordTooLargeException(
            "a batch has %s bytes, but the limit is %s"
                .formatted(batch.sizeInBytes(), maxRecordBatchBytes));
      }
      try {
        batch.validate();
        checkProducedHeader(batch);
        RecordBatch normalized = batch.withCreateTime(batch.maxTimestamp());
        RecordReader reader =
            normalized.reader(maxDecompressedBytes(batch.sizeInBytes(), maxRecordBatchBytes));
        onDecompressedSize.accept(reader.payloadBytes());
        produced.set(
            i, normalized.withCreateTime(checkProducedRecords(normalized, reader, needsKeys)));
      } catch (CorruptRecordException e) {
        if (e.getCause() instanceof DecompressionLimitException limit) {
          throw new RecordTooLargeException(limit.getMessage());
        }
        throw batch.checksumMatches() ? e.asInvalid() : e;
      }
    }
    return produced;
  }

  /**
   * Returns the maximum size that a produced batch may have after decompression. This limit never
   * rejects a batch that would be accepted uncompressed.
   */
  public static int maxDecompressedBytes(int batchBytes, int maxRecordBatchBytes) {
    long byRatio = Math.min((long) MAX_COMPRESSION_RATIO * batchBytes, MAX_BYTES_BY_RATIO);
    return (int)
        Math.min(
            Math.max(byRatio, maxRecordBatchBytes), RecordBatch.DEFAULT_MAX_DECOMPRESSED_BYTES);
  }

  private static void checkProducedHeader(RecordBatch batch) {
    if (batch.baseOffset() != 0) {
      throw batch.corrupt("a producer's batch must have base offset 0");
    }
    if (batch.recordCount() != batch.lastOffsetDelta() + 1L) {
      throw batch.corrupt(
          "%s records do not match the last offset delta %s"
              .formatted(batch.recordCount(), batch.lastOffsetDelta()));
    }
    if (batch.isControl()) {
      throw batch.corrupt("a producer must not send control records");
    }
    if (batch.hasProducerId() && (batch.producerEpoch() < 0 || batch.baseSequence() < 0)) {
      throw batch.corrupt(
          "invalid producer fields: id %s, epoch %s, sequence %s"
              .formatted(batch.producerId(), batch.producerEpoch(), batch.baseSequence()));
    }
  }

  /**
   * Checks that a producer's records have consecutive offsets, not too many headers and, if
   * required, keys. Returns their largest timestamp.
   */
  private static long checkProducedRecords(
      RecordBatch batch, RecordReader reader, boolean needsKeys) {
    long maxTimestamp = Long.MIN_VALUE;
    for (int index = 0; reader.next(); index++) {
      if (reader.offsetDelta() != index) {
        throw batch.corrupt(
            "record %s has the wrong offset delta %s".formatted(index, reader.offsetDelta()));
      }
      if (reader.headerCount() > RecordReader.MAX_HEADERS) {
        throw new RecordTooLargeException(
            "record %s has %s headers, but the limit is %s"
                .formatted(index, reader.headerCount(), RecordReader.MAX_HEADERS));
      }
      if (needsKeys && !reader.hasKey()) {
        throw new CorruptRecordException(
            "the topic is compacted, and record %s of the batch has no key; give each record a key"
                .formatted(index));
      }
      maxTimestamp = Math.max(maxTimestamp, reader.timestamp());
    }
    return maxTimestamp;
  }
}
