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
  /** Events and answers of this size suggest a busy log, where more of the same follows. */
  private static final int LARGE = 32 << 10;

  /**
   * A read ends at this size even if it has found no record, because thousands of producers can
   * each leave empty batches.
   */
  private static final int MAX_WITHOUT_RECORD = 1 << 20;

  private final LogState log;
  final long limit;
  final long from;
  final int maxBytes;
  int bytes;

  /** The offset of the next batch, and the first event that can contain it. */
  long nextOffset = -1;

  long nextSequenceNr;

  private boolean hasRecord;
  private boolean needsSeek;

  BatchCollector(LogState log, long from, long limit, int maxBytes) {
    this.log = log;
    this.from = from;
    this.limit = limit;
    this.maxBytes = maxBytes;
  }

  @Override
  public boolean readsLittle() {
    return maxBytes < LARGE;
  }

  /** The offset that the answer needs next. */
  long wanted() {
    return Math.max(from, nextOffset);
  }

  /**
   * Returns whether the read has to continue at another place in the journal, and resets that flag.
   */
  boolean continuesElsewhere() {
    boolean continues = needsSeek && wanted() < limit;
    needsSeek = false;
    return continues;
  }

  @Override
  public boolean entry(long sequenceNr, ByteBuffer payload) {
    nextSequenceNr = sequenceNr;
    if (sequenceNr > log.sequenceNr()) {
      return false;
    }
    int eventBytes = payload.remaining();
    LogEvent event = LogEventCodec.decode(payload);
    if (wanted() < log.cleaning().end()) {
      // The source skips events that a later pass has deleted.
      needsSeek =
          sequenceNr == log.cleaning().layout().placeOf(wanted()).from()
              && event instanceof LogEvent.BatchesCleaned cleaned
              && addAll(cleaned.content().list(), TruncationHistory.NONE, sequenceNr)
              && !isFull(eventBytes);
      return false;
    }
    if (event instanceof LogEvent.BatchesCleaned) {
      needsSeek = log.layout().placeOf(wanted()).from() > sequenceNr;
      return false;
    }
    if (event instanceof LogEvent.BatchesAppended appended
        && !addAll(appended.content().list(), log.layout().truncations(), sequenceNr)) {
      return false;
    }
    nextSequenceNr = sequenceNr + 1;
    return sequenceNr < log.sequenceNr() && !isFull(eventBytes);
  }

  /** Returns false if the answer ends before the last batch. */
  private boolean addAll(
      List<RecordBatch> batches, TruncationHistory truncations, long sequenceNr) {
    int bytesAfter = 0;
    for (RecordBatch batch : batches) {
      bytesAfter += batch.sizeInBytes();
    }
    for (RecordBatch batch : batches) {
      bytesAfter -= batch.sizeInBytes();
      if (batch.nextOffset() <= wanted() || !truncations.isLive(batch.baseOffset(), sequenceNr)) {
        continue;
      }
      boolean full = mayEnd() && bytes + batch.sizeInBytes() > maxBytes;
      boolean hasGap = nextOffset >= 0 && batch.baseOffset() != nextOffset;
      if (batch.baseOffset() >= limit || full || hasGap || !add(batch, bytesAfter)) {
        return false;
      }
      bytes += batch.sizeInBytes();
      nextOffset = batch.nextOffset();
      hasRecord = hasRecord || batch.hasRecordFrom(from);
    }
    return true;
  }

  /** An event that fits only in part is read twice, and the next one is probably like this one. */
  private boolean isFull(int eventBytes) {
    return mayEnd()
        && bytes >= (eventBytes < LARGE ? maxBytes : Math.max(maxBytes / 2, maxBytes - eventBytes));
  }

  /** Some of Kafka's clients never get past an answer that has only removed offsets. */
  boolean mayEnd() {
    return hasRecord || bytes >= MAX_WITHOUT_RECORD;
  }

  boolean hasAnswer() {
    return bytes > 0;
  }

  /**
   * Returns false to end the answer before this batch.
   *
   * @param bytesAfter between the batch and the end of its event
   */
  abstract boolean add(RecordBatch batch, int bytesAfter);

  /** Copies the batches into one buffer. */
  static final class Bytes extends BatchCollector {
    private static final int ANSWER = 1 << 20;

    private ByteBuffer found = ByteBuffer.allocate(0);

    Bytes(LogState log, long from, long limit, int maxBytes) {
      super(log, from, limit, maxBytes);
    }

    @Override
    boolean add(RecordBatch batch, int bytesAfter) {
      int size = bytes + batch.sizeInBytes();
      if (size > found.capacity()) {
        int room = size < LARGE ? 2 * size : Math.max(4 * size, ANSWER);
        found = ByteBuffer.allocate(Math.max(size, Math.min(room, maxBytes))).put(found.flip());
      }
      found.put(batch.buffer());
      return true;
    }

    /** Replaces a buffer that is mostly empty, because limits for memory count only its content. */
    ByteBuffer found() {
      return bytes >= found.capacity() * 2L / 5
          ? found.flip()
          : ByteBuffer.allocate(bytes).put(found.flip()).flip();
    }
  }

  /** Notes where the batches are stored. */
  static final class Regions extends BatchCollector {
    /**
     * Each region costs a call of the kernel. Copying is cheaper if they are smaller on average.
     */
    private static final int LEAST_AVERAGE = 12 << 10;

    /** Allows for a few small regions, such as transaction markers. */
    private static final int SMALL_REGIONS = 4;

    /** If small events end an answer below this size, a full answer is copied instead. */
    private static final int LEAST_ANSWER = 256 << 10;

    private final List<FileRegion> found = new ArrayList<>();
    private FileRegion event;
    private int batches;

    Regions(LogState log, long from, long limit, int maxBytes) {
      super(log, from, limit, maxBytes);
    }

    @Override
    public boolean entry(long sequenceNr, ByteBuffer payload, FileRegion stored) {
      event = stored;
      return entry(sequenceNr, payload) && found.size() < SMALL_REGIONS + bytes / LEAST_AVERAGE;
    }

    @Override
    boolean add(RecordBatch batch, int bytesAfter) {
      if (event == null || found.isEmpty() && batch.baseOffset() > from) {
        return false;
      }
      long end = event.position() + event.bytes() - bytesAfter;
      long start = end - batch.sizeInBytes();
      FileRegion last = found.isEmpty() ? null : found.get(found.size() - 1);
      if (last != null && last.file() == event.file() && last.position() + last.bytes() == start) {
        start = found.remove(found.size() - 1).position();
      }
      batches++;
      found.add(new FileRegion(event.file(), start, (int) (end - start)));
      return true;
    }

    @Override
    boolean hasAnswer() {
      // The reader may not want more than maxBytes, and only a copy can be shortened.
      return super.hasAnswer()
          && (bytes <= maxBytes || batches == 1)
          && (nextOffset >= limit || mayEnd() && bytes >= Math.min(maxBytes / 2, LEAST_ANSWER));
    }

    List<FileRegion> found() {
      return hasAnswer() ? List.copyOf(found) : List.of();
    }
  }
}
