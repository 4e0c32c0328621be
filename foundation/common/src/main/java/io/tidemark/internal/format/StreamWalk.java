package io.tidemark.internal.format;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the history of one key (its stream) from a partition, newest record first, by following the
 * offsets in each {@link StreamLinkHeader}. It returns one bounded {@link StreamPage} at a time.
 *
 * <p>The walk ends at the key's first record, at {@code minNumber}, or where a record that it has
 * read declares the older ones superseded ({@link KeepFromHeader}). Its result thus does not depend
 * on whether compaction has removed those older records yet.
 *
 * @param offset the offset of the next record to read, or −1 when the walk has ended
 * @param minOffset the key's records below this offset are superseded by those read so far; 0 at
 *     the start of a walk
 * @param minNumber the walk ends before the first record with a lower sequence number
 * @param maxBytes size of a page; its first record may exceed it
 * @param maxValueBytes longer values are truncated to this length
 */
public record StreamWalk(
    long offset, long minOffset, long minNumber, int maxBytes, int maxValueBytes) {
  /** This limit and the next bound the work for one page, however its records are scattered. */
  private static final int MAX_RECORDS = 4_096;

  private static final int MAX_READ_BYTES = 16 << 20;
  private static final int MAX_PAGE_BYTES = 1 << 20;

  /** The committed batches of a log. */
  @FunctionalInterface
  public interface BatchSource {
    /**
     * Returns the batch that covers an offset, or a part of it that does; null when the log has
     * none.
     */
    @Nullable RecordBatch batchAt(long offset) throws IOException;
  }

  public boolean hasEnded() {
    return offset < 0;
  }

  /** Returns the walk that continues after the given page. */
  public StreamWalk after(StreamPage page) {
    return new StreamWalk(page.next(), page.minOffset(), minNumber, maxBytes, maxValueBytes);
  }

  /**
   * Reads the next page.
   *
   * @return null if a link does not lead to a record of the key. This never means that the history
   *     has ended: a later record may have superseded the missing one, so start again at the key's
   *     latest record
   */
  public @Nullable StreamPage readPage(BatchSource log) throws IOException {
    RecordBatchBuilder page = new RecordBatchBuilder(Compression.NONE, 1_024);
    Cursor cursor = new Cursor(log);
    ByteBuffer key = null;
    long keepFromOffset = minOffset;
    long nextOffset = offset;
    while (nextOffset >= 0 && page.count() < MAX_RECORDS && cursor.readBytes < MAX_READ_BYTES) {
      Record record = cursor.recordAt(nextOffset);
      if (record == null) {
        return null;
      }
      StreamLinkHeader link = StreamLinkHeader.findIn(record.headers());
      boolean hasOtherKey = key != null && !key.equals(record.key());
      // A link must lead backwards to the same key, or the walk could loop or mix up two keys.
      if (link == null || link.previousOffset() >= nextOffset || hasOtherKey) {
        return null;
      }
      if (link.sequenceNr() < minNumber) {
        nextOffset = -1;
      } else if (tryAppend(record, page)) {
        key = record.key();
        keepFromOffset = Math.max(keepFromOffset, KeepFromHeader.keepFromOffset(record));
        nextOffset = link.previousOffset() < keepFromOffset ? -1 : link.previousOffset();
      } else {
        break;
      }
    }
    ByteBuffer batch = page.count() == 0 ? ByteBuffer.allocate(0) : page.build(0, -1);
    return new StreamPage(offset, Math.max(-1, nextOffset), keepFromOffset, batch);
  }

  /**
   * Appends the record to the page, truncating a value that is too long. Returns false if the page
   * is full, which never happens for its first record.
   */
  private boolean tryAppend(Record record, RecordBatchBuilder page) {
    boolean isFirst = page.count() == 0;
    ByteBuffer key = isFirst ? record.key() : null;
    ByteBuffer value = record.value();
    if (value != null && value.remaining() > maxValueBytes) {
      value = value.slice(value.position(), Math.max(0, maxValueBytes));
    }
    int bytes = RecordBatchBuilder.maxBytesForRecord(key, value, record.headers());
    if (!isFirst && page.estimatedBytesWith(bytes) > Math.min(maxBytes, MAX_PAGE_BYTES)) {
      return false;
    }
    page.append(record.timestamp(), key, value, record.headers());
    return true;
  }

  /** Finds records at decreasing offsets, and parses a batch at most twice. */
  private static final class Cursor {
    private final BatchSource log;
    private @Nullable RecordBatch batch;

    /** The offset of the batch's first record, which exceeds the base offset in a partial batch. */
    private long firstOffset;

    /** The batch's decoded records; null until a second record is needed from the same batch. */
    private @Nullable List<Record> records;

    private long readBytes;

    Cursor(BatchSource log) {
      this.log = log;
    }

    /** Returns the record at the offset, or null if it is missing or its batch is compressed. */
    @Nullable Record recordAt(long offset) throws IOException {
      if (batch != null && offset >= firstOffset) {
        if (records == null) {
          records = batch.records();
        }
        int index = BinarySearch.firstIndex(records, it -> it.offset() >= offset);
        return index < records.size() && records.get(index).offset() == offset
            ? records.get(index)
            : null;
      }
      batch = log.batchAt(offset);
      records = null;
      // Streams are never compressed, and decompressing a batch would bypass the limit on bytes.
      if (batch == null || batch.compression() != Compression.NONE) {
        return null;
      }
      readBytes += batch.sizeInBytes();
      firstOffset = offset;
      for (RecordReader reader = batch.reader(); reader.next(); ) {
        firstOffset = Math.min(firstOffset, reader.offset());
        if (reader.offset() == offset) {
          return reader.record();
        }
      }
      return null;
    }
  }
}
