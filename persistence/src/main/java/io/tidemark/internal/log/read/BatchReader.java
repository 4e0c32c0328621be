package io.tidemark.internal.log.read;

import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads record batches by offset or timestamp from the journal files of a replica's log, for
 * example for a consumer or follower that is too far behind to be served from memory.
 *
 * <p>The log's sparse index gives only a range of journal events, which this class then searches.
 * It remembers where recent reads ended, so that sequential readers need no search. Reads block on
 * the disk, and do not involve the log's actor. This class is thread-safe.
 */
public final class BatchReader {
  /**
   * Number of recent reads whose end positions are kept, so that parallel readers can continue
   * there.
   */
  private static final int MAX_ENDS = 16;

  private final JournalEntrySource source;
  private final String persistenceId;

  /** Skipping this many bytes takes less time than a search for a better start. */
  private static final long SKIPPED_BYTES = 1 << 20;

  /** The journal knows positions only about this far apart. */
  private static final long INDEXED_BYTES = 64 << 10;

  private static final int MAX_PROBES = 8;

  /** A search by time reads this many bytes in each step. */
  private static final int SEARCH_BYTES = 256 << 10;

  /**
   * End positions of the latest reads, because the index has only one point per span. Maps the
   * offset after each read to the first event that can contain it. An entry stays valid after a
   * truncation, because later writes get higher sequence numbers.
   */
  private final Map<Long, Long> resumePoints = new LinkedHashMap<>();

  public BatchReader(JournalEntrySource source, String persistenceId) {
    this.source = source;
    this.persistenceId = persistenceId;
  }

  /**
   * Reads whole batches of the range [{@code from}, {@code limit}). They take at most {@code
   * maxBytes}, but they continue up to the first record at or after {@code from}. Returns an empty
   * buffer when the range has no batches. The result never has a gap: if records are deleted
   * meanwhile, it ends before them or begins after them. Blocks on the disk.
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
      resumePoints.remove(from);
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
    for (boolean more = from < limit; more; more = collector.continuesElsewhere()) {
      long first = firstEventFor(log, collector.wanted(), collector.readsLittle());
      if (first >= 0) {
        source.read(persistenceId, first, collector);
      }
    }
    if (collector.hasAnswer() && collector.nextOffset > log.cleaning().end()) {
      ended(collector.nextOffset, collector.nextSequenceNr);
    }
  }

  /** The event to start reading from for an offset; −1 when there is none. */
  long firstEventFor(LogState log, long offset) throws IOException {
    return firstEventFor(log, offset, false);
  }

  private long firstEventFor(LogState log, long offset, boolean readsLittle) throws IOException {
    if (offset < log.cleaning().end()) {
      return log.cleaning().layout().placeOf(offset).from();
    }
    LogLayout.EventRange place = log.layout().placeOf(offset);
    if (place.from() < 0) {
      return -1;
    }
    long known = endedBefore(offset, log);
    if (known >= place.from()) {
      return known;
    }
    // Only in a small span, which bounds the cost of a bad estimate.
    boolean estimates =
        readsLittle && place.bytes() > INDEXED_BYTES && place.bytes() <= 2 * SKIPPED_BYTES;
    return estimates ? interpolate(log, place, offset) : narrow(log, place, offset);
  }

  /** Finds an event shortly before an offset, by assuming that events have equally many records. */
  private long interpolate(LogState log, LogLayout.EventRange place, long offset)
      throws IOException {
    int span = log.layout().spanOf(offset);
    Probe low = new Probe(place.from(), log.layout().offsetOf(span, log.endOffset()));
    Probe high =
        new Probe(
            Math.min(place.until(), log.sequenceNr() + 1),
            log.layout().offsetOf(span + 1, log.endOffset()));
    for (int i = 0; i < MAX_PROBES && low.offset() < offset && offset < high.offset(); i++) {
      double share = (double) (offset - low.offset()) / (high.offset() - low.offset());
      long guess =
          source.indexedUpTo(
              persistenceId, low.event() + (long) (share * (high.event() - low.event())));
      if (guess <= low.event()) {
        break;
      }
      Probe found = firstLiveEvent(log, guess, high.event());
      if (found != null && found.offset() <= offset) {
        low = found;
      } else {
        high = new Probe(guess, found == null ? high.offset() : found.offset());
      }
    }
    return low.event();
  }

  /**
   * Finds the event to start reading from for an offset. It halves the span until it is small,
   * because offsets of live batches increase within it.
   */
  private long narrow(LogState log, LogLayout.EventRange span, long offset) throws IOException {
    long low = span.from();
    long high = Math.min(span.until(), log.sequenceNr() + 1);
    for (long bytes = span.bytes(); bytes > SKIPPED_BYTES && high - low > 1; bytes /= 2) {
      long middle = (low + high) >>> 1;
      Probe found = firstLiveEvent(log, middle, high);
      if (found == null || found.offset() > offset) {
        high = middle;
      } else {
        low = found.event();
      }
    }
    return low;
  }

  /** An event, with the offset of its first batch. */
  private record Probe(long event, long offset) {}

  /** The first event in a part that has batches; null for none. */
  private Probe firstLiveEvent(LogState log, long from, long until) throws IOException {
    Probe[] found = {null};
    source.read(
        persistenceId,
        from,
        new JournalEntrySource.Visitor() {
          @Override
          public boolean readsLittle() {
            return true;
          }

          @Override
          public boolean entry(long sequenceNr, ByteBuffer payload) {
            LogEvent event = LogEventCodec.decode(payload);
            if (sequenceNr >= until || event instanceof LogEvent.BatchesCleaned) {
              // No append of a span follows the event of a pass.
              return false;
            }
            List<RecordBatch> batches = liveBatches(log, sequenceNr, event);
            if (!batches.isEmpty()) {
              found[0] = new Probe(sequenceNr, batches.get(0).baseOffset());
            }
            return batches.isEmpty() && sequenceNr + 1 < until;
          }
        });
    return found[0];
  }

  /**
   * Ignores end positions that were recorded under a later state, because they say nothing about an
   * older one.
   */
  private synchronized long endedBefore(long from, LogState log) {
    long sequenceNr = resumePoints.getOrDefault(from, -1L);
    return sequenceNr <= log.sequenceNr() ? sequenceNr : -1;
  }

  private synchronized void ended(long nextOffset, long nextSequenceNr) {
    resumePoints.remove(nextOffset);
    resumePoints.put(nextOffset, nextSequenceNr);
    if (resumePoints.size() > MAX_ENDS) {
      resumePoints.remove(resumePoints.keySet().iterator().next());
    }
  }

  /**
   * The result of a search for a record.
   *
   * @param timestamp ms since the epoch
   */
  public record OffsetAndTimestamp(long offset, long timestamp) {}

  /**
   * Finds the first record with this timestamp or a later one (KIP-79). The index gives the span,
   * and the search then reads its records. Blocks on the disk.
   *
   * @param timestamp ms since the epoch
   * @param limit only records below this offset count
   * @return null when there is none
   * @throws IOException when the disk fails or an entry is damaged
   */
  public OffsetAndTimestamp find(LogState log, long timestamp, long limit) throws IOException {
    CompactionState cleaning = log.cleaning();
    long cleanedFrom =
        Math.max(log.localStartOffset(), cleaning.layout().offsetForTimestamp(timestamp));
    OffsetAndTimestamp found = search(log, timestamp, cleanedFrom, Math.min(limit, cleaning.end()));
    long appendedFrom =
        Math.max(log.localStartOffset(), log.layout().offsetForTimestamp(timestamp));
    return found != null
        ? found
        : search(log, timestamp, Math.max(appendedFrom, cleaning.end()), limit);
  }

  private OffsetAndTimestamp search(LogState log, long timestamp, long from, long limit)
      throws IOException {
    for (long next = from; next < limit; ) {
      List<RecordBatch> batches = RecordBatches.list(read(log, next, limit, SEARCH_BYTES));
      if (batches.isEmpty()) {
        return null;
      }
      for (RecordBatch batch : batches) {
        OffsetAndTimestamp found = firstIn(batch, timestamp, from, limit);
        if (found != null) {
          return found;
        }
        next = batch.nextOffset();
      }
    }
    return null;
  }

  /**
   * The first record in [{@code from}, {@code limit}) with this timestamp or a later one, or null.
   */
  public static OffsetAndTimestamp firstIn(
      RecordBatch batch, long timestamp, long from, long limit) {
    if (batch.maxTimestamp() < timestamp) {
      return null;
    }
    for (RecordReader record = batch.reader(); record.next(); ) {
      boolean served = record.offset() >= from && record.offset() < limit;
      if (served && record.timestamp() >= timestamp) {
        return new OffsetAndTimestamp(record.offset(), record.timestamp());
      }
    }
    return null;
  }

  private static List<RecordBatch> liveBatches(LogState log, long sequenceNr, LogEvent event) {
    if (!(event instanceof LogEvent.BatchesAppended appended)) {
      return List.of();
    }
    return appended.content().list().stream()
        .filter(batch -> log.layout().truncations().isLive(batch.baseOffset(), sequenceNr))
        .toList();
  }
}
