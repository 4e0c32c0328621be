package io.tidemark.internal.log.read;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.TruncationHistory;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the record batches for one read of {@link BatchReader} while the log's journal events
 * are visited. The events also contain truncated batches and batches that compaction has replaced.
 * This class leaves those out, and stops at the requested offset or size limit, or before a gap in
 * the offsets.
 *
 * <p>{@link Bytes} copies the batches into a buffer, while {@link Regions} only notes their file
 * positions for a zero-copy transfer.
 */
abstract class BatchCollector implements JournalEntrySource.Visitor {
  /** From this size on, an event or a read suggests a busy log, in which more large ones follow. */
  private static final int LARGE_BYTES = 32 << 10;

  /**
   * A read ends at this size even if it has found no record, because thousands of producers can
   * each leave empty batches.
   */
  private static final int MAX_BYTES_WITHOUT_RECORD = 1 << 20;

  private final LogState log;
  final long limitOffset;
  final long fromOffset;
  final int maxBytes;
  private int collectedBytes;
  private long nextOffset = -1;
  private long nextSequenceNr;

  private boolean hasRecord;
  private boolean needsSeek;

  BatchCollector(LogState log, long fromOffset, long limitOffset, int maxBytes) {
    this.log = log;
    this.fromOffset = fromOffset;
    this.limitOffset = limitOffset;
    this.maxBytes = maxBytes;
  }

  @Override
  public boolean isSmallRead() {
    return maxBytes < LARGE_BYTES;
  }

  int collectedBytes() {
    return collectedBytes;
  }

  /** Returns the offset after the last collected batch, or −1 if none has been collected. */
  long nextOffset() {
    return nextOffset;
  }

  /** Returns the sequence number of the first event that can contain {@link #nextOffset()}. */
  long nextSequenceNr() {
    return nextSequenceNr;
  }

  /** Returns the next offset to collect. */
  long nextWantedOffset() {
    return Math.max(fromOffset, nextOffset);
  }

  /**
   * Returns whether the read has to continue at another place in the journal, and resets that flag.
   */
  boolean getAndClearNeedsSeek() {
    boolean continues = needsSeek && nextWantedOffset() < limitOffset;
    needsSeek = false;
    return continues;
  }

  @Override
  public boolean visit(long sequenceNr, ByteBuffer payload) {
    nextSequenceNr = sequenceNr;
    if (sequenceNr > log.sequenceNr()) {
      return false;
    }
    int eventBytes = payload.remaining();
    LogEvent event = LogEventCodec.decode(payload);
    if (nextWantedOffset() < log.compaction().endOffset()) {
      // Check that this is the expected event. If a later compaction pass has deleted that event,
      // the journal silently skips to another one.
      needsSeek =
          sequenceNr == log.compaction().layout().eventRangeOf(nextWantedOffset()).fromSequenceNr()
              && event instanceof LogEvent.BatchesCompacted compacted
              && addAll(compacted.content().list(), TruncationHistory.NONE, sequenceNr)
              && !isFull(eventBytes);
      return false;
    }
    if (event instanceof LogEvent.BatchesCompacted) {
      // Jump over the output of a compaction pass, to the appends that follow it.
      needsSeek = log.layout().eventRangeOf(nextWantedOffset()).fromSequenceNr() > sequenceNr;
      return false;
    }
    if (event instanceof LogEvent.BatchesAppended appended
        && !addAll(appended.content().list(), log.layout().truncations(), sequenceNr)) {
      return false;
    }
    nextSequenceNr = sequenceNr + 1;
    return sequenceNr < log.sequenceNr() && !isFull(eventBytes);
  }

  /** Collects the batches of one event. Returns false if the read has to end within the event. */
  private boolean addAll(
      List<RecordBatch> batches, TruncationHistory truncations, long sequenceNr) {
    int bytesAfter = 0;
    for (RecordBatch batch : batches) {
      bytesAfter += batch.sizeInBytes();
    }
    for (RecordBatch batch : batches) {
      bytesAfter -= batch.sizeInBytes();
      if (batch.nextOffset() <= nextWantedOffset()
          || !truncations.isLive(batch.baseOffset(), sequenceNr)) {
        continue;
      }
      boolean exceedsMaxBytes = mayEnd() && collectedBytes + batch.sizeInBytes() > maxBytes;
      boolean hasGap = nextOffset >= 0 && batch.baseOffset() != nextOffset;
      if (batch.baseOffset() >= limitOffset
          || exceedsMaxBytes
          || hasGap
          || !add(batch, bytesAfter)) {
        return false;
      }
      collectedBytes += batch.sizeInBytes();
      nextOffset = batch.nextOffset();
      hasRecord = hasRecord || batch.hasRecordFrom(fromOffset);
    }
    return true;
  }

  /**
   * Returns whether to stop before the next event. With large events, the read stops early if
   * another one of this size would not fit, because a partly used event has to be read twice.
   */
  private boolean isFull(int eventBytes) {
    return mayEnd()
        && collectedBytes
            >= (eventBytes < LARGE_BYTES
                ? maxBytes
                : Math.max(maxBytes / 2, maxBytes - eventBytes));
  }

  /**
   * Returns whether the size limit may end the read. Some Kafka clients get stuck on a response
   * that has only batches emptied by compaction, so the read first tries to find a record.
   */
  boolean mayEnd() {
    return hasRecord || collectedBytes >= MAX_BYTES_WITHOUT_RECORD;
  }

  /** Returns whether batches have been collected that can serve as the result of the read. */
  boolean hasResult() {
    return collectedBytes > 0;
  }

  /**
   * Adds the batch to the result, or returns false to end the read before it.
   *
   * @param bytesAfter the number of bytes between the end of the batch and the end of its event
   */
  abstract boolean add(RecordBatch batch, int bytesAfter);

  /** Copies the batches into one buffer. */
  static final class Bytes extends BatchCollector {
    private static final int TYPICAL_RESPONSE_BYTES = 1 << 20;

    private ByteBuffer buffer = ByteBuffer.allocate(0);

    Bytes(LogState log, long fromOffset, long limitOffset, int maxBytes) {
      super(log, fromOffset, limitOffset, maxBytes);
    }

    @Override
    boolean add(RecordBatch batch, int bytesAfter) {
      int size = collectedBytes() + batch.sizeInBytes();
      if (size > buffer.capacity()) {
        int capacity = size < LARGE_BYTES ? 2 * size : Math.max(4 * size, TYPICAL_RESPONSE_BYTES);
        buffer =
            ByteBuffer.allocate(Math.max(size, Math.min(capacity, maxBytes))).put(buffer.flip());
      }
      buffer.put(batch.buffer());
      return true;
    }

    /**
     * Returns the collected batches. They are copied out of a mostly empty buffer, because memory
     * limits count only a buffer's content and not its capacity.
     */
    ByteBuffer result() {
      return collectedBytes() >= buffer.capacity() * 2L / 5
          ? buffer.flip()
          : ByteBuffer.allocate(collectedBytes()).put(buffer.flip()).flip();
    }
  }

  /** Notes where the batches are stored. */
  static final class Regions extends BatchCollector {
    /** The lowest average size at which regions beat copying, since each costs a system call. */
    private static final int MIN_AVERAGE_REGION_BYTES = 12 << 10;

    /** Allows for a few small regions, such as transaction markers. */
    private static final int ALLOWED_SMALL_REGIONS = 4;

    /** If too many small regions end a read below this size, the batches are copied instead. */
    private static final int MIN_RESULT_BYTES = 256 << 10;

    private final List<FileRegion> regions = new ArrayList<>();

    /** Where the current event is stored, or null if the journal does not report locations. */
    private @Nullable FileRegion eventRegion;

    private int batchCount;

    Regions(LogState log, long fromOffset, long limitOffset, int maxBytes) {
      super(log, fromOffset, limitOffset, maxBytes);
    }

    @Override
    public boolean visit(long sequenceNr, ByteBuffer payload, FileRegion location) {
      eventRegion = location;
      return visit(sequenceNr, payload)
          && regions.size() < ALLOWED_SMALL_REGIONS + collectedBytes() / MIN_AVERAGE_REGION_BYTES;
    }

    @Override
    boolean add(RecordBatch batch, int bytesAfter) {
      boolean missesFirstOffset = regions.isEmpty() && batch.baseOffset() > fromOffset;
      if (eventRegion == null || missesFirstOffset) {
        return false;
      }
      long end = eventRegion.position() + eventRegion.bytes() - bytesAfter;
      long start = end - batch.sizeInBytes();
      FileRegion last = regions.isEmpty() ? null : regions.get(regions.size() - 1);
      if (last != null
          && last.file() == eventRegion.file()
          && last.position() + last.bytes() == start) {
        // Extend the previous region, so that adjacent batches take one system call.
        start = regions.remove(regions.size() - 1).position();
      }
      batchCount++;
      regions.add(new FileRegion(eventRegion.file(), start, (int) (end - start)));
      return true;
    }

    @Override
    boolean hasResult() {
      // Several batches above the size limit may have to be trimmed, which requires a copy.
      boolean needsTrimming = collectedBytes() > maxBytes && batchCount != 1;
      boolean isLargeEnough =
          mayEnd() && collectedBytes() >= Math.min(maxBytes / 2, MIN_RESULT_BYTES);
      return super.hasResult() && !needsTrimming && (nextOffset() >= limitOffset || isLargeEnough);
    }

    /**
     * Returns the file regions with the batches, or an empty list if the batches should be copied
     * instead.
     */
    List<FileRegion> result() {
      return hasResult() ? List.copyOf(regions) : List.of();
    }
  }
}
