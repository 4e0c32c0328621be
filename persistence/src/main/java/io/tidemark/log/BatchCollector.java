package io.tidemark.log;

import io.tidemark.record.FileRegion;
import io.tidemark.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Chooses the batches for one answer from a log's events. */
abstract class BatchCollector implements EntrySource.Visitor {
  /** Events and answers of this size suggest a busy log, where more of the same follows. */
  private static final int LARGE = 32 << 10;

  private final LogState log;
  final long limit;
  final long from;
  final int maxBytes;
  int bytes;

  /** The offset of the next batch, and the first event that can contain it. */
  long nextOffset = -1;

  long nextSequenceNr;

  BatchCollector(LogState log, long from, long limit, int maxBytes) {
    this.log = log;
    this.from = from;
    this.limit = limit;
    this.maxBytes = maxBytes;
  }

  /** The batches of an event, including truncated ones. */
  static List<RecordBatch> batchesOf(LogState log, long sequenceNr, ByteBuffer payload) {
    return sequenceNr <= log.sequenceNr()
            && LogEventCodec.decode(payload) instanceof LogEvent.BatchesAppended appended
        ? appended.content().list()
        : List.of();
  }

  @Override
  public boolean entry(long sequenceNr, ByteBuffer payload) {
    nextSequenceNr = sequenceNr;
    int eventBytes = payload.remaining();
    List<RecordBatch> batches = batchesOf(log, sequenceNr, payload);
    int bytesAfter = 0;
    for (RecordBatch batch : batches) {
      bytesAfter += batch.sizeInBytes();
    }
    for (RecordBatch batch : batches) {
      bytesAfter -= batch.sizeInBytes();
      if (batch.nextOffset() <= from
          || !log.layout().cuts().isLive(batch.baseOffset(), sequenceNr)) {
        continue;
      }
      boolean full = bytes > 0 && bytes + batch.sizeInBytes() > maxBytes;
      boolean hasGap = nextOffset >= 0 && batch.baseOffset() != nextOffset;
      if (batch.baseOffset() >= limit || full || hasGap || !add(batch, bytesAfter)) {
        return false;
      }
      bytes += batch.sizeInBytes();
      nextOffset = batch.nextOffset();
    }
    nextSequenceNr = sequenceNr + 1;
    // An event that fits only in part is read twice, and the next one is probably like this one.
    boolean isFull =
        bytes >= (eventBytes < LARGE ? maxBytes : Math.max(maxBytes / 2, maxBytes - eventBytes));
    return sequenceNr < log.sequenceNr() && !isFull;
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
        int room = size < LARGE ? 2 * size : Math.max(2 * size, ANSWER);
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
      found.add(new FileRegion(event.file(), start, (int) (end - start)));
      return true;
    }

    @Override
    boolean hasAnswer() {
      return super.hasAnswer()
          && (nextOffset >= limit || bytes >= Math.min(maxBytes / 2, LEAST_ANSWER));
    }

    List<FileRegion> found() {
      return hasAnswer() ? List.copyOf(found) : List.of();
    }
  }
}
