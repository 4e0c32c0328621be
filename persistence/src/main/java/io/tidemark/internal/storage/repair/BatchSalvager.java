package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.BatchesCompacted;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Searches this node's segment files for intact record batches that a replica on another node needs
 * to repair its damaged log.
 *
 * <p>The local copy may be damaged too, in a different place. This class therefore reads the files
 * directly and skips unreadable entries, which also works for a log whose actor cannot recover, or
 * which has been moved aside for replacement. This class is thread-safe.
 */
final class BatchSalvager {
  private static final int MAX_RESUME_POSITIONS = 16;

  private record FilePosition(Path file, long position) {}

  private record RangeRequest(Path folder, MissingRange range) {}

  /** Where recent reads ended, so that the request for the rest of a range needs no new search. */
  private final Map<RangeRequest, FilePosition> resumePositions = new LinkedHashMap<>();

  /**
   * The position of the compacted event that was read last, because the next request usually
   * continues there; null for none.
   */
  private @Nullable FilePosition lastCompactedPosition;

  private long lastCompactedSequenceNr;

  /**
   * Returns the first batches of the range, up to {@code maxBytes}, which only the first batch may
   * exceed. The result is empty if this node has no intact copy of that batch.
   */
  synchronized byte[] read(Path folder, MissingRange range, int maxBytes) throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    List<Path> segments = DamagedSegment.listFiles(folder);
    try (FileHandlePool files = new FileHandlePool(2)) {
      FilePosition resumePosition = resumePositions.remove(new RangeRequest(folder, range));
      int firstSegmentIndex = resumePosition == null ? -1 : segments.indexOf(resumePosition.file());
      long position = SegmentHeader.SIZE;
      if (resumePosition != null && firstSegmentIndex >= 0) {
        position = resumePosition.position();
      } else {
        firstSegmentIndex = findSegmentIndex(range.fromOffset(), segments, files);
      }
      boolean finished = false;
      for (int i = firstSegmentIndex; i < segments.size() && !finished; i++) {
        DamagedSegment segment = DamagedSegment.open(files, segments.get(i));
        finished = collectBatches(segment, position, range, maxBytes, output);
        position = SegmentHeader.SIZE;
      }
    }
    return output.toByteArray();
  }

  /**
   * Returns the first batches of a range in the compacted part of the log, from at most one journal
   * event, or no bytes if they are unreadable. The batches are preceded by a header that says how
   * far this log is compacted ({@link ReplacementBatches.Pass}).
   */
  synchronized byte[] readCompacted(Path folder, LogState log, MissingRange range, int maxBytes)
      throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    output.writeBytes(ReplacementBatches.Pass.of(log).encode());
    MissingRange remainingRange = range;
    for (RecordBatch batch :
        readCompactedBatches(folder, log.compaction().sequenceNrAt(range.fromOffset()))) {
      if (remainingRange.beginsWith(batch)
          && (remainingRange == range || output.size() + batch.sizeInBytes() <= maxBytes)) {
        write(batch, output);
        remainingRange = remainingRange.after(batch);
      }
    }
    return remainingRange == range ? new byte[0] : output.toByteArray();
  }

  /**
   * Reads the batches of a journal event that compaction wrote. Returns none if the event is
   * unreadable or deleted.
   */
  private List<RecordBatch> readCompactedBatches(Path folder, long sequenceNr) throws IOException {
    Path file = null;
    for (Path candidate : DamagedSegment.listFiles(folder)) {
      if (SegmentFiles.firstSequenceNrOf(candidate) <= sequenceNr) {
        file = candidate;
      }
    }
    if (file == null) {
      return List.of();
    }
    long position = SegmentHeader.SIZE;
    if (lastCompactedPosition != null
        && file.equals(lastCompactedPosition.file())
        && lastCompactedSequenceNr <= sequenceNr) {
      position = lastCompactedPosition.position();
    }
    lastCompactedPosition = null;
    try (FileHandlePool files = new FileHandlePool(2)) {
      EntryCursor cursor = DamagedSegment.open(files, file).cursorAt(position);
      while (cursor.advanceSkippingDamage() && cursor.sequenceNr() <= sequenceNr) {
        if (cursor.sequenceNr() == sequenceNr
            && LogEventCodec.decode(cursor.entry().payload()) instanceof BatchesCompacted event) {
          lastCompactedPosition = new FilePosition(file, cursor.entryPosition());
          lastCompactedSequenceNr = sequenceNr;
          return event.content().list();
        }
      }
    }
    return List.of();
  }

  private static void write(RecordBatch batch, ByteArrayOutputStream out) {
    byte[] bytes = new byte[batch.sizeInBytes()];
    batch.buffer().get(bytes);
    out.writeBytes(bytes);
  }

  /** Copies the range's batches from one segment. Returns whether the search is finished. */
  private boolean collectBatches(
      DamagedSegment segment,
      long position,
      MissingRange range,
      int maxBytes,
      ByteArrayOutputStream output)
      throws IOException {
    MissingRange remainingRange = range;
    boolean wasCommitted = false;
    EntryCursor cursor = segment.cursorAt(position);
    for (BatchesAppended event = nextAppendEvent(cursor);
        event != null;
        event = nextAppendEvent(cursor)) {
      for (RecordBatch batch : event.content().list()) {
        boolean isNext = remainingRange.beginsWith(batch);
        if (output.size() > 0 && (!isNext || output.size() + batch.sizeInBytes() > maxBytes)) {
          rememberResumePosition(
              remainingRange, new FilePosition(segment.file, cursor.entryPosition()));
          return true;
        }
        if (isNext) {
          write(batch, output);
          remainingRange = remainingRange.after(batch);
        }
        // Keep searching until the offset is known to be committed. Before that, the log may have
        // been truncated and have received the wanted batch in a later segment.
        wasCommitted =
            event.highWatermark() > range.fromOffset() && batch.leaderEpoch() >= range.epoch();
      }
    }
    return output.size() > 0 || wasCommitted;
  }

  /**
   * Remembers where a read stopped, so that the request for the rest of the range can continue
   * there.
   */
  private void rememberResumePosition(MissingRange remainingRange, FilePosition position) {
    resumePositions.put(
        new RangeRequest(DurableFiles.parentOf(position.file()), remainingRange), position);
    if (resumePositions.size() > MAX_RESUME_POSITIONS) {
      resumePositions.remove(resumePositions.keySet().iterator().next());
    }
  }

  /**
   * Deletes the oldest segments of a log that is not in use, as far as they end below an offset.
   */
  static void deleteBelow(Path folder, long offset) throws IOException {
    List<Path> segments = DamagedSegment.listFiles(folder);
    try (FileHandlePool files = new FileHandlePool(2)) {
      int deletedSegments = 0;
      for (int i = 1; i < segments.size(); i++) {
        long firstOffset = firstOffsetIn(segments.get(i), files);
        if (firstOffset > offset) {
          return;
        }
        for (; firstOffset >= 0 && deletedSegments < i; deletedSegments++) {
          DamagedSegment.open(files, segments.get(deletedSegments)).remove();
        }
      }
    }
  }

  /**
   * Returns the index of the last segment whose first readable batch begins at or before the
   * offset, or 0 if there is none.
   */
  private static int findSegmentIndex(long offset, List<Path> segments, FileHandlePool files)
      throws IOException {
    for (int i = segments.size() - 1; i > 0; i--) {
      long firstOffset = firstOffsetIn(segments.get(i), files);
      if (firstOffset >= 0 && firstOffset <= offset) {
        return i;
      }
    }
    return 0;
  }

  /** Returns the base offset of the first readable batch, or −1 if the segment has none. */
  private static long firstOffsetIn(Path segment, FileHandlePool files) throws IOException {
    BatchesAppended first =
        nextAppendEvent(DamagedSegment.open(files, segment).cursorAt(SegmentHeader.SIZE));
    return first == null ? -1 : first.content().list().get(0).baseOffset();
  }

  /**
   * Advances the cursor to the next readable event that appends batches, and returns that event, or
   * null at the end of the segment.
   */
  private static @Nullable BatchesAppended nextAppendEvent(EntryCursor cursor) throws IOException {
    while (cursor.advanceSkippingDamage()) {
      if (LogEventCodec.decode(cursor.payload()) instanceof BatchesAppended appended) {
        return appended;
      }
    }
    return null;
  }
}
