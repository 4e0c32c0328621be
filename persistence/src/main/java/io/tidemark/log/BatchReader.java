package io.tidemark.log;

import io.tidemark.record.FileRegion;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads record batches from a log's journal when no cache has them. Thread-safe. */
public final class BatchReader {
  /**
   * Number of recent reads whose end positions are kept, so that parallel readers can continue
   * there.
   */
  private static final int MAX_ENDS = 16;

  private final EntrySource source;
  private final String persistenceId;

  /** Skipping this many bytes takes less time than a search for a better start. */
  private static final long SKIPPED_BYTES = 1 << 20;

  /**
   * End positions of the latest reads, because the index has only one point per span. Maps the
   * offset after each read to the first event that can contain it. An entry stays valid after a
   * truncation, because later writes get higher sequence numbers.
   */
  private final Map<Long, Long> ends = new LinkedHashMap<>();

  public BatchReader(EntrySource source, String persistenceId) {
    this.source = source;
    this.persistenceId = persistenceId;
  }

  /**
   * Reads whole batches of the range [{@code from}, {@code limit}). They take at most {@code
   * maxBytes}, but at least one batch is returned. Returns an empty buffer when the range has no
   * batches. The result never has a gap: if records are deleted meanwhile, it ends before them or
   * begins after them. Blocks on the disk.
   *
   * @param log the log's state; records that were appended later are not read
   * @throws IOException when the disk fails or an entry is damaged
   */
  public ByteBuffer read(LogState log, long from, long limit, int maxBytes) throws IOException {
    ByteBuffer found = readOnce(log, from, limit, maxBytes);
    if (found.hasRemaining() && RecordBatch.at(found, 0).baseOffset() <= from) {
      return found;
    }
    // A repair may have moved the batch to an earlier event than the remembered one.
    synchronized (this) {
      ends.remove(from);
    }
    return readOnce(log, from, limit, maxBytes);
  }

  private ByteBuffer readOnce(LogState log, long from, long limit, int maxBytes)
      throws IOException {
    BatchCollector.Bytes collector = new BatchCollector.Bytes(log, from, limit, maxBytes);
    collect(log, from, limit, collector);
    return collector.found();
  }

  /**
   * Like {@link #read}, and with the same checksums, but leaves the batches in their files.
   *
   * @return empty when the events are so small that {@link #read} is cheaper, or when {@code from}
   *     is missing
   */
  public List<FileRegion> locate(LogState log, long from, long limit, int maxBytes)
      throws IOException {
    BatchCollector.Regions collector = new BatchCollector.Regions(log, from, limit, maxBytes);
    collect(log, from, limit, collector);
    return collector.found();
  }

  private void collect(LogState log, long from, long limit, BatchCollector collector)
      throws IOException {
    Layout.Place place = log.layout().placeOf(from);
    if (place.from() < 0 || from >= limit) {
      return;
    }
    long known = endedBefore(from, log);
    source.read(persistenceId, known >= place.from() ? known : narrow(log, place, from), collector);
    if (collector.hasAnswer()) {
      ended(collector.nextOffset, collector.nextSequenceNr);
    }
  }

  /**
   * Finds the event to start reading from for an offset. It halves the span until it is small,
   * because offsets of live batches increase within it.
   */
  private long narrow(LogState log, Layout.Place span, long offset) throws IOException {
    long low = span.from();
    long high = Math.min(span.until(), log.sequenceNr() + 1);
    for (long bytes = span.bytes(); bytes > SKIPPED_BYTES && high - low > 1; bytes /= 2) {
      long middle = (low + high) >>> 1;
      long found = firstLiveEvent(log, middle, high, offset);
      if (found < 0) {
        high = middle;
      } else {
        low = found;
      }
    }
    return low;
  }

  /**
   * The first event in a part that has batches, if they begin at or before the offset; otherwise
   * −1.
   */
  private long firstLiveEvent(LogState log, long from, long until, long offset) throws IOException {
    long[] found = {-1};
    source.read(
        persistenceId,
        from,
        (sequenceNr, payload) -> {
          List<RecordBatch> batches =
              sequenceNr < until ? liveBatches(log, sequenceNr, payload) : List.of();
          if (!batches.isEmpty() && batches.get(0).baseOffset() <= offset) {
            found[0] = sequenceNr;
          }
          return batches.isEmpty() && sequenceNr + 1 < until;
        });
    return found[0];
  }

  /**
   * Ignores end positions that were recorded under a later state, because they say nothing about an
   * older one.
   */
  private synchronized long endedBefore(long from, LogState log) {
    long sequenceNr = ends.getOrDefault(from, -1L);
    return sequenceNr <= log.sequenceNr() ? sequenceNr : -1;
  }

  private synchronized void ended(long nextOffset, long nextSequenceNr) {
    ends.remove(nextOffset);
    ends.put(nextOffset, nextSequenceNr);
    if (ends.size() > MAX_ENDS) {
      ends.remove(ends.keySet().iterator().next());
    }
  }

  /**
   * The result of a search for a record.
   *
   * @param timestamp ms since the epoch
   */
  public record Found(long offset, long timestamp) {}

  /**
   * Finds the first record with this timestamp or a later one (KIP-79). The index gives the span,
   * and the search then reads its records. Blocks on the disk.
   *
   * @param timestamp ms since the epoch
   * @param limit only records below this offset count
   * @return null when there is none
   * @throws IOException when the disk fails or an entry is damaged
   */
  public Found find(LogState log, long timestamp, long limit) throws IOException {
    long start = log.layout().sequenceNrForTimestamp(timestamp);
    if (start < 0) {
      return null;
    }
    Found[] found = {null};
    source.read(
        persistenceId,
        start,
        (sequenceNr, payload) -> {
          for (RecordBatch batch : liveBatches(log, sequenceNr, payload)) {
            if (batch.baseOffset() >= limit) {
              return false;
            }
            if (batch.maxTimestamp() >= timestamp) {
              found[0] = firstIn(batch, timestamp, log.startOffset(), limit);
            }
            if (found[0] != null) {
              return false;
            }
          }
          return sequenceNr < log.sequenceNr();
        });
    return found[0];
  }

  private static Found firstIn(RecordBatch batch, long timestamp, long from, long limit) {
    for (RecordReader record = batch.reader(); record.next(); ) {
      boolean served = record.offset() >= from && record.offset() < limit;
      if (served && record.timestamp() >= timestamp) {
        return new Found(record.offset(), record.timestamp());
      }
    }
    return null;
  }

  private static List<RecordBatch> liveBatches(LogState log, long sequenceNr, ByteBuffer payload) {
    return BatchCollector.batchesOf(log, sequenceNr, payload).stream()
        .filter(batch -> log.layout().cuts().isLive(batch.baseOffset(), sequenceNr))
        .toList();
  }
}
