package io.tidemark.internal.record;

import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Packs the records that survive log compaction into new batches, merging what is left of several
 * batches to save batch headers. The records keep their offsets, timestamps, content and
 * compression codec.
 *
 * <p>Invariant: the offset ranges of the new batches cover every offset of the old ones, with the
 * same leader epochs, so a gap between batches always means lost data. Compaction keeps a
 * transaction's records only if the transaction has committed, so it clears the transactional flag
 * on all batches except commit and abort markers.
 */
public final class BatchRewriter {
  /** The maximum number of offsets in one batch. */
  private static final long MAX_OFFSET_SPAN = Integer.MAX_VALUE;

  private final int maxBatchBytes;
  private final GrowableByteArray records = new GrowableByteArray(1_024, RecordBatch.HEADER_BYTES);
  private final Deque<RecordBatch> finishedBatches = new ArrayDeque<>();
  private long finishedBytes;

  /** The first offset that no finished batch covers. */
  private long baseOffset;

  /** The latest input batch, which supplies the leader epoch, and an empty batch's timestamp. */
  private @Nullable RecordBatch source;

  private long lastOffset;
  private int recordCount;
  private long baseTimestamp;
  private long maxTimestamp;

  /** The attributes of the batch being built: its compression codec and timestamp type. */
  private int attributes;

  /**
   * Creates a rewriter whose first batch begins at the given offset.
   *
   * @param maxBatchBytes the maximum size of a merged batch before compression, which only a single
   *     record may exceed
   */
  public BatchRewriter(long startOffset, int maxBatchBytes) {
    this.baseOffset = startOffset;
    this.maxBatchBytes = maxBatchBytes;
  }

  /**
   * Removes keys, values and headers from the records below an offset. The records themselves stay,
   * because a log that is not compacted allows no gaps.
   */
  public static RecordBatch eraseRecordsBelow(RecordBatch batch, long offset) {
    if (batch.baseOffset() >= offset) {
      return batch;
    }
    BatchRewriter rewriter = new BatchRewriter(batch.baseOffset(), 0);
    rewriter.beginBatchAt(batch);
    for (RecordReader record = batch.reader(); record.next(); ) {
      // Three zero bytes encode an empty key, an empty value and no headers.
      rewriter.appendRecord(
          record, record.offset() < offset ? ByteBuffer.allocate(3) : record.body());
    }
    rewriter.attributes = batch.attributes();
    rewriter.finishBatch(batch.nextOffset(), /* withProducer= */ true);
    return rewriter.finishedBatches.remove();
  }

  /** Adds a batch's surviving records to merged batches, which have no producer ID. */
  public void merge(RecordBatch batch, Predicate<RecordReader> survives) {
    if (source != null && source.leaderEpoch() != batch.leaderEpoch()) {
      coverTo(batch.baseOffset());
    }
    RecordReader record = batch.reader();
    while (record.next()) {
      if (!survives.test(record)) {
        continue;
      }
      if (batch.recordCount() == 1 && record.bodyBytes() > maxBatchBytes) {
        // Copy a batch with one large record, because compressing it again would take time and
        // could make it larger than the topic allows.
        copy(batch, /* withProducer= */ false);
        return;
      }
      source = batch;
      makeRoomFor(record);
      appendRecord(record);
    }
    source = batch;
  }

  /**
   * Finishes the current batch if the record cannot join it, because of its codec, timestamp, size
   * or offset.
   */
  private void makeRoomFor(RecordReader record) {
    boolean fits =
        attributes == attributesOf(requireSource())
            && (!hasAppendTime() || record.timestamp() == maxTimestamp)
            && records.size() + record.bodyBytes() <= maxBatchBytes
            && record.offset() - baseOffset < MAX_OFFSET_SPAN;
    if (recordCount > 0 && !fits) {
      finishBatch(lastOffset + 1, /* withProducer= */ false);
    }
    while (record.offset() - baseOffset >= MAX_OFFSET_SPAN) {
      finishBatch(baseOffset + MAX_OFFSET_SPAN, /* withProducer= */ false);
    }
  }

  private static int attributesOf(RecordBatch batch) {
    return batch.attributes() & (BatchLayout.COMPRESSION_MASK | BatchLayout.LOG_APPEND_TIME_BIT);
  }

  /** Returns whether the batch being built uses log append time, and so has only one timestamp. */
  private boolean hasAppendTime() {
    return (attributes & BatchLayout.LOG_APPEND_TIME_BIT) != 0;
  }

  /**
   * Adds a batch's surviving records as a batch of their own, which keeps the original's offset
   * range, producer ID and sequence numbers.
   */
  public void filterKeepingHeader(RecordBatch batch, Predicate<RecordReader> survives) {
    beginBatchAt(batch);
    for (RecordReader record = batch.reader(); record.next(); ) {
      if (survives.test(record)) {
        appendRecord(record);
      }
    }
    if (recordCount == batch.recordCount()) {
      records.clear();
      recordCount = 0;
      copy(batch, /* withProducer= */ true);
    } else {
      finishBatch(batch.nextOffset(), /* withProducer= */ true);
    }
  }

  /** Adds a transaction marker as it is. */
  public void keepMarker(RecordBatch marker) {
    copy(marker, /* withProducer= */ true);
  }

  /**
   * Adds the offsets [{@code fromOffset}, {@code untilOffset}) of a compacted batch. A batch that
   * lies entirely within that range is copied.
   */
  public void keepRange(RecordBatch batch, long fromOffset, long untilOffset) {
    if (batch.baseOffset() >= fromOffset && batch.nextOffset() <= untilOffset) {
      copy(batch, /* withProducer= */ true);
      return;
    }
    source = batch;
    for (RecordReader record = batch.reader(); record.next(); ) {
      if (record.offset() >= fromOffset && record.offset() < untilOffset) {
        appendRecord(record);
      }
    }
    finishBatch(Math.min(untilOffset, batch.nextOffset()), /* withProducer= */ false);
  }

  /**
   * Finishes the output up to the input batch's base offset, so that the next output batch begins
   * there.
   */
  private void beginBatchAt(RecordBatch batch) {
    if (source != null) {
      coverTo(batch.baseOffset());
    }
    source = batch;
    baseOffset = batch.baseOffset();
  }

  /**
   * Adds a batch without encoding its records again. It clears the transactional flag unless the
   * batch is a transaction marker.
   */
  private void copy(RecordBatch batch, boolean withProducer) {
    beginBatchAt(batch);
    ByteBuffer copy = ByteBuffer.allocate(batch.sizeInBytes()).put(batch.buffer()).flip();
    int clearedFlags = batch.isControl() ? 0 : BatchLayout.TRANSACTIONAL_BIT;
    emit(new BatchHeaderWriter(copy), batch.attributes() & ~clearedFlags, withProducer);
  }

  /**
   * Finishes batches until they cover all offsets below {@code endOffset}, including removed ones.
   */
  public void coverTo(long endOffset) {
    while (baseOffset < endOffset) {
      finishBatch(
          baseOffset + Math.min(endOffset - baseOffset, MAX_OFFSET_SPAN),
          /* withProducer= */ false);
    }
  }

  /** Returns the size of the finished batches that {@link #takeFinished} has not returned yet. */
  public long finishedBytes() {
    return finishedBytes;
  }

  /**
   * Removes and returns the oldest finished batches, until they add up to at least the given size
   * or none is left.
   */
  public ParsedBatches takeFinished(int minBytes) {
    List<RecordBatch> taken = new ArrayList<>();
    long bytesToLeave = Math.max(0, finishedBytes - minBytes);
    while (finishedBytes > bytesToLeave) {
      RecordBatch batch = finishedBatches.remove();
      finishedBytes -= batch.sizeInBytes();
      taken.add(batch);
    }
    return new ParsedBatches(RecordBatches.join(taken));
  }

  private void appendRecord(RecordReader record) {
    appendRecord(record, record.body());
  }

  private void appendRecord(RecordReader record, ByteBuffer body) {
    if (recordCount++ == 0) {
      baseTimestamp = record.timestamp();
      maxTimestamp = baseTimestamp;
      attributes = attributesOf(requireSource());
    }
    maxTimestamp = Math.max(maxTimestamp, record.timestamp());
    lastOffset = record.offset();
    long timestampDelta = record.timestamp() - baseTimestamp;
    int offsetDelta = (int) (lastOffset - baseOffset);
    records.writeVarint(
        1 + Varint.sizeOf(timestampDelta) + Varint.sizeOf(offsetDelta) + body.remaining());
    records.write(0);
    records.writeVarlong(timestampDelta);
    records.writeVarint(offsetDelta);
    records.write(body);
  }

  /**
   * Compresses the collected records, if any, into a batch whose offset range ends just before the
   * given offset.
   */
  private void finishBatch(long endOffset, boolean withProducer) {
    if (recordCount == 0) {
      attributes = 0;
      baseTimestamp = requireSource().maxTimestamp();
      maxTimestamp = baseTimestamp;
    }
    GrowableByteArray compressed = new GrowableByteArray(records.size(), RecordBatch.HEADER_BYTES);
    CompressionCodec.of(CompressionCodec.compressionOf(attributes)).compress(records, compressed);
    BatchHeaderWriter header =
        new BatchHeaderWriter(compressed.detachBuffer())
            .writeOffsetsAndEpoch(
                baseOffset, (int) (endOffset - 1 - baseOffset), requireSource().leaderEpoch())
            .writeCountAndTimestamps(recordCount, baseTimestamp, maxTimestamp);
    records.clear();
    recordCount = 0;
    emit(header, attributes, withProducer);
  }

  /** Completes a batch's header and checksum, and adds it to the finished batches. */
  private void emit(BatchHeaderWriter header, int batchAttributes, boolean withProducer) {
    if (withProducer) {
      RecordBatch input = requireSource();
      header.writeProducer(input.producerId(), input.producerEpoch(), input.baseSequence());
    } else {
      header.writeProducer(
          BatchLayout.NO_PRODUCER_ID, BatchLayout.NO_PRODUCER_EPOCH, BatchLayout.NO_SEQUENCE);
    }
    header.seal(batchAttributes);
    RecordBatch batch = RecordBatch.at(header.batch(), 0);
    finishedBatches.add(batch);
    finishedBytes += batch.sizeInBytes();
    baseOffset = batch.nextOffset();
  }

  private RecordBatch requireSource() {
    if (source == null) {
      throw new IllegalStateException("an input batch must be added before any batch is written");
    }
    return source;
  }
}
