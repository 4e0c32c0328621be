package io.tidemark.internal.storage.log;

import io.tidemark.internal.log.DeletedRecords;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.RepairedSegment;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.StoredEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Erases the records below a replica's log start offset from the segment files that remain. The
 * journal deletes only whole files, so a file that also has later events would keep those records,
 * possibly forever. This class replaces such a file with a copy that lacks their content ({@link
 * DeletedRecords}). Reads and appends continue meanwhile, and a crash leaves either file in place.
 */
public final class SegmentEraser {
  /**
   * The copy of a last segment accepts appends up to this size. A slow log would otherwise gain a
   * tiny file with each erasure.
   */
  private static final long MIN_CAPACITY_BYTES = 256 << 10;

  private final SegmentLog log;
  private final NavigableMap<Long, Segment> segments;
  private final DeletedRecords deleted;
  private final LongSupplier freeBytes;

  /** The last entry that is known to be completely written. */
  private final long flushedSequenceNr;

  private SegmentEraser(
      SegmentLog log,
      NavigableMap<Long, Segment> segments,
      DeletedRecords deleted,
      LongSupplier freeBytes)
      throws IOException {
    this.log = log;
    this.segments = segments;
    this.deleted = deleted;
    this.freeBytes = freeBytes;
    // If a power loss undid the deletion but not the erasure, the log would serve empty records.
    this.flushedSequenceNr = log.flush();
  }

  /**
   * Erases the deleted records below an offset. Blocks on the disk.
   *
   * @param state returns the log's latest {@link LogState}
   * @param freeBytes returns the disk space that a copy may use
   * @throws IOException if the erasure is incomplete; no record is lost, and it can be repeated
   */
  public static void erase(
      SegmentLog log, Supplier<LogState> state, long belowOffset, LongSupplier freeBytes)
      throws IOException {
    // Take the files before the state, so that the state of a replaced log never meets new files.
    NavigableMap<Long, Segment> segments = log.view().segments();
    new SegmentEraser(log, segments, new DeletedRecords(state.get(), belowOffset), freeBytes).run();
  }

  private void run() throws IOException {
    for (Map.Entry<Long, Segment> entry = segments.firstEntry();
        entry != null && deleted.mayBeAtOrAfter(entry.getKey());
        entry = segments.higherEntry(entry.getKey())) {
      Segment segment = entry.getValue();
      try {
        if (hasContentToErase(segment)) {
          rewrite(segment);
        }
      } catch (IOException e) {
        // Retention may have deleted the whole file meanwhile, which erases it just as well.
        if (!log.isOpen() || segments.floorEntry(entry.getKey()) != null) {
          throw e;
        }
      }
    }
  }

  /** Reads as much of the segment as may have deleted records, and at least its first entry. */
  private boolean hasContentToErase(Segment segment) throws IOException {
    long lastSequenceNr = lastSequenceNrOf(segment, flushedSequenceNr);
    EntryCursor cursor = new EntryCursor(segment, SegmentHeader.SIZE, segment.allocatedBytes());
    boolean found = false;
    for (long next = segment.header.firstSequenceNr();
        next <= lastSequenceNr && deleted.mayBeAtOrAfter(next);
        next++) {
      advance(cursor, segment, next);
      found |= deleted.inspect(next, LogEventCodec.decode(cursor.payload().duplicate()));
      if (!deleted.mayFollow()) {
        // A compaction pass always begins a new segment.
        break;
      }
    }
    return found;
  }

  private void rewrite(Segment segment) throws IOException {
    if (freeBytes.getAsLong() < segment.allocatedBytes()) {
      throw new IOException(
          "the disk has no room for a copy of %s, which needs up to %s bytes"
              .formatted(segment.file, segment.allocatedBytes()));
    }
    long firstSequenceNr = segment.header.firstSequenceNr();
    boolean isLast = segments.higherEntry(firstSequenceNr) == null;
    long logEndSequenceNr = isLast ? log.sealLastSegment() : log.flush();
    long lastSequenceNr = lastSequenceNrOf(segment, logEndSequenceNr);
    EntryCursor cursor = new EntryCursor(segment, SegmentHeader.SIZE, segment.allocatedBytes());
    try (var copy =
        new RepairedSegment(log.folder(), firstSequenceNr, lastSequenceNr, MIN_CAPACITY_BYTES)) {
      while (copy.nextSequenceNr() <= lastSequenceNr) {
        advance(cursor, segment, copy.nextSequenceNr());
        copy.append(erased(cursor.entry()));
      }
      copy.finishAndFlush();
      log.replaceWithCopy(segment, copy);
    }
  }

  /** Returns the segment's last sequence number, given a recent end of the log. */
  private long lastSequenceNrOf(Segment segment, long logEndSequenceNr) {
    Long nextSegmentStart = segments.higherKey(segment.header.firstSequenceNr());
    return nextSegmentStart == null ? logEndSequenceNr : nextSegmentStart - 1;
  }

  private void advance(EntryCursor cursor, Segment segment, long sequenceNr) throws IOException {
    if (!cursor.advance() || cursor.sequenceNr() != sequenceNr) {
      throw new DamagedLogException(
          log.persistenceId, segment.file, cursor.position(), sequenceNr, "unreadable entry");
    }
  }

  @SuppressWarnings("ReferenceEquality") // An event without deleted records is returned as it is.
  private StoredEntry erased(StoredEntry entry) {
    LogEvent original = LogEventCodec.decode(entry.payload().duplicate());
    LogEvent event = deleted.erase(entry.sequenceNr(), original);
    if (event == original) {
      return entry;
    }
    ByteBuffer payload = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, payload);
    return new StoredEntry(
        entry.sequenceNr(),
        entry.timestamp(),
        entry.serializerId(),
        entry.manifest(),
        entry.eventManifest(),
        entry.writerUuid(),
        payload.flip());
  }
}
