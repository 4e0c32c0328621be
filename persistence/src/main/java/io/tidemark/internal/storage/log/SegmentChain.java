package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.EntryFormat;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.PreallocatedSegment;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.SegmentSizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the ordered list of the segment files that hold one persistence ID's events in the local
 * journal ({@link SegmentLog}). It starts a new segment when the last one is full, tracks which
 * files need a flush, and hands the oldest segment over for removal once all its entries are
 * deleted.
 *
 * <p>Callers hold the log's lock, except that any thread may read {@link #byFirstSequenceNr}.
 */
final class SegmentChain {
  private static final long EARLY_FLUSH_BYTES = 8 << 20;

  private final String persistenceId;
  private final Path folder;
  private final LogContext context;
  private final NavigableMap<Long, Segment> segments = new ConcurrentSkipListMap<>();
  private final Set<Segment> unflushedSegments = new LinkedHashSet<>();
  private final PreallocatedSegment spare;
  private final UnflushedDirectoryEntries directoryEntries;

  /** Bytes that were appended since {@link #shouldStartEarlyFlush} last returned true. */
  private long unflushedBytes;

  /** The last segment, or null if there is none. It is cached because each write needs it. */
  private volatile @Nullable Segment lastSegment;

  SegmentChain(String persistenceId, Path folder, LogContext context, List<Segment> recovered) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.spare = new PreallocatedSegment(folder, context.background());
    this.directoryEntries = new UnflushedDirectoryEntries(folder, context);
    recovered.forEach(
        segment -> {
          segments.put(segment.header.firstSequenceNr(), segment);
          lastSegment = segment;
        });
    context.metrics().segments(segments.size());
  }

  /**
   * Returns the segments by their first sequence number. The map is live, and safe to read
   * concurrently.
   */
  NavigableMap<Long, Segment> byFirstSequenceNr() {
    return segments;
  }

  /** Returns the segment that receives writes, or null if the log has no segments. */
  @Nullable Segment lastSegment() {
    return lastSegment;
  }

  /**
   * Fills in the entries' checksums, and returns the segment to which the caller must append them.
   * A new segment is durable when its first entries and its {@link #directoryEntries} are flushed.
   */
  Segment prepareAppend(EncodedAtomicWrite write, ByteBuffer entries, LogEndSequenceNumbers logEnd)
      throws IOException {
    Segment segment = context.files().retryIfTooManyOpenFiles(() -> segmentFor(write, logEnd));
    EntryFormat.completeHeaders(
        entries, segment.header.salt(), segment.endPosition(), logEnd.highest(), logEnd.durable());
    unflushedSegments.add(segment);
    unflushedBytes += write.sizeInBytes();
    return segment;
  }

  /**
   * Returns the segment for a write. Starts a new segment if the last one is full, or if the write
   * must begin a new file.
   */
  private Segment segmentFor(EncodedAtomicWrite write, LogEndSequenceNumbers logEnd)
      throws IOException {
    int bytes = write.sizeInBytes();
    boolean rollsEarly =
        write.boundary() != EncodedAtomicWrite.Boundary.NONE
            && lastSegment != null
            && !lastSegment.isEmpty();
    SegmentSizes sizes = context.segmentSizes();
    if (!rollsEarly && lastSegment != null && lastSegment.hasRoomFor(bytes)) {
      if (sizes.shouldPrepareNext(lastSegment.header.capacity())
          && lastSegment.endPosition() > lastSegment.header.capacity() / 2) {
        spare.prepare(sizes.nextCapacity(lastSegment.header.capacity()));
      }
      return lastSegment;
    }
    long previousSize = lastSegment == null ? 0 : lastSegment.header.capacity();
    // If a segment is rolled before it is half full, base the next size on the bytes used.
    // Otherwise, frequent early rolls would create ever larger, mostly empty files.
    if (lastSegment != null && rollsEarly && lastSegment.endPosition() <= previousSize / 2) {
      previousSize = lastSegment.endPosition();
    }
    return roll(Math.max(sizes.nextCapacity(previousSize), SegmentHeader.SIZE + bytes), logEnd);
  }

  /** Finishes the last segment, if there is one, and creates the segment for the next writes. */
  private Segment roll(long capacity, LogEndSequenceNumbers logEnd) throws IOException {
    if (lastSegment == null) {
      LogFolderNames.createFolder(folder, persistenceId, /* flush= */ false);
      if (logEnd.highest() == 0) {
        directoryEntries.recordNewFolder();
      }
    } else if (lastSegment.isEmpty()) {
      removeEmptySegment(lastSegment);
    } else {
      // Recovery assumes that all durable entries before the last segment are flushed in their
      // segments.
      if (logEnd.durable() > logEnd.flushedInSegment()) {
        lastSegment.flush();
        unflushedSegments.remove(lastSegment);
      }
      if (lastSegment.index.rowCount() > 1) {
        IndexFile.write(lastSegment, context.failures());
      }
    }
    SegmentHeader header = SegmentHeader.create(logEnd.highest() + 1, logEnd.durable(), capacity);
    Segment next = Segment.create(context.files(), folder, spare, header);
    directoryEntries.recordNewSegment();
    if (lastSegment != null && lastSegment.index.rowCount() > 1) {
      lastSegment.index.unload();
    }
    segments.put(next.header.firstSequenceNr(), next);
    lastSegment = next;
    context.metrics().segments(1);
    return next;
  }

  /**
   * Removes an empty segment that is too small, before its successor is created. Two segments must
   * never begin with the same sequence number.
   */
  private void removeEmptySegment(Segment empty) throws IOException {
    unflushedSegments.remove(empty);
    empty.remove();
    DurableFiles.flushDirectory(folder);
    segments.remove(empty.header.firstSequenceNr());
    context.metrics().segments(-1);
  }

  /**
   * Returns whether so many bytes are unflushed that the disk should start writing them. Flushing
   * too much at once would delay all other writes. Returns true only once for the same bytes.
   */
  boolean shouldStartEarlyFlush() {
    if (unflushedBytes < EARLY_FLUSH_BYTES) {
      return false;
    }
    unflushedBytes = 0;
    return true;
  }

  /**
   * Returns the segments with unflushed writes, and stops tracking them. The caller must flush
   * them.
   */
  List<Segment> drainUnflushedSegments() {
    List<Segment> drained = new ArrayList<>(unflushedSegments);
    unflushedSegments.clear();
    unflushedBytes = 0;
    return drained;
  }

  /** Makes the next write begin a new segment. */
  void sealLastSegment() {
    if (lastSegment != null) {
      lastSegment.seal();
    }
  }

  /** Returns whether a segment ends with this entry. */
  boolean hasSegmentEndingAt(long sequenceNr, long highestSequenceNr) {
    return sequenceNr == highestSequenceNr || segments.containsKey(sequenceNr + 1);
  }

  /**
   * Replaces all segments that begin within the repaired segment's range of sequence numbers. The
   * repaired segment must already be flushed.
   */
  void replace(Segment repaired, long lastSequenceNr) throws IOException {
    long firstSequenceNr = repaired.header.firstSequenceNr();
    List<Segment> replaced =
        List.copyOf(segments.subMap(firstSequenceNr, true, lastSequenceNr, true).values());
    segments.put(firstSequenceNr, repaired);
    segments.subMap(firstSequenceNr, false, lastSequenceNr, true).clear();
    lastSegment = segments.lastEntry().getValue();
    context.metrics().segments(1 - replaced.size());
    for (Segment segment : replaced) {
      unflushedSegments.remove(segment);
      segment.remove();
    }
  }

  /**
   * Returns the directory entries of new files, which must be flushed in addition to the files'
   * content.
   */
  UnflushedDirectoryEntries directoryEntries() {
    return directoryEntries;
  }

  /**
   * Takes the oldest segment out of the log if all its entries are deleted. The caller removes its
   * file. A segment without entries stays, because the next write uses it.
   *
   * @param deletedSequenceNr highest deleted sequence number
   * @param highestSequenceNr sequence number of the last entry
   * @return null when there is no segment to remove
   */
  @Nullable Segment detachDeletedSegment(long deletedSequenceNr, long highestSequenceNr) {
    Map.Entry<Long, Segment> oldest = segments.firstEntry();
    if (oldest == null) {
      return null;
    }
    Map.Entry<Long, Segment> second = segments.higherEntry(oldest.getKey());
    long lastSequenceNr =
        second == null ? highestSequenceNr : second.getValue().header.previousSequenceNr();
    if (lastSequenceNr > deletedSequenceNr || (second == null && oldest.getValue().isEmpty())) {
      return null;
    }
    segments.remove(oldest.getKey());
    unflushedSegments.remove(oldest.getValue());
    context.metrics().segments(-1);
    if (second == null) {
      lastSegment = null;
      spare.discard();
    }
    return oldest.getValue();
  }
}
