package io.tidemark.internal.journal.log;

import org.jspecify.annotations.Nullable;
import java.nio.ByteBuffer;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.LogFolderNames;
import io.tidemark.internal.journal.segment.EncodedAtomicWrite;
import io.tidemark.internal.journal.segment.EntryFormat;
import io.tidemark.internal.journal.segment.IndexFile;
import io.tidemark.internal.journal.segment.PreallocatedSegment;
import io.tidemark.internal.journal.segment.Segment;
import io.tidemark.internal.journal.segment.SegmentHeader;
import io.tidemark.internal.journal.segment.SegmentSizes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Keeps the ordered list of the segment files that hold one persistence ID's events in the local
 * journal ({@link SegmentLog}). It starts a new segment when the last one is full, tracks which
 * files need a flush, and hands the oldest segment over for removal once all its entries are
 * deleted.
 *
 * <p>Callers hold the log's lock, except that any thread may read {@link #all}.
 */
final class SegmentChain {
  private static final long EARLY_FLUSH_BYTES = 8 << 20;

  private final String persistenceId;
  private final Path folder;
  private final LogContext context;
  private final NavigableMap<Long, Segment> segments = new ConcurrentSkipListMap<>();
  private final Set<Segment> unforced = new LinkedHashSet<>();
  private final PreallocatedSegment spare;
  private final UnflushedDirectoryEntries names;

  /** Bytes that were appended since {@link #hasMuchUnforced} last returned true. */
  private long unforcedBytes;

  /** The last segment, or null if there is none. It is cached because each write needs it. */
  private volatile @Nullable Segment last;

  SegmentChain(String persistenceId, Path folder, LogContext context, List<Segment> recovered) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.spare = new PreallocatedSegment(folder, context.background());
    this.names = new UnflushedDirectoryEntries(folder, context);
    recovered.forEach(
        segment -> {
          segments.put(segment.header.firstSequenceNr(), segment);
          last = segment;
        });
    context.metrics().segments(segments.size());
  }

  /** Returns the segments by their first sequence number. The map is live, and safe to read concurrently. */
  NavigableMap<Long, Segment> all() {
    return segments;
  }

  /** Returns the segment that receives writes, or null if the log has no segments. */
  @Nullable Segment last() {
    return last;
  }

  /**
   * Fills in the entries' checksums, and returns the segment to which the caller must append them.
   * A new segment is durable when its first entries and its {@link #names} are flushed.
   */
  Segment prepareAppend(EncodedAtomicWrite write, ByteBuffer entries, LogEndSequenceNumbers end) throws IOException {
    Segment segment = context.files().opening(() -> segmentFor(write, end));
    EntryFormat.seal(
        entries, segment.header.salt(), segment.end(), end.highest(), end.durable());
    unforced.add(segment);
    unforcedBytes += write.size();
    return segment;
  }

  /** Returns the segment for a write. Starts a new segment if the last one is full, or if the write must begin a new file. */
  private Segment segmentFor(EncodedAtomicWrite write, LogEndSequenceNumbers end)
      throws IOException {
    int bytes = write.size();
    boolean rollsEarly =
        write.boundary() != EncodedAtomicWrite.Boundary.NONE && last != null && !last.isEmpty();
    SegmentSizes sizes = context.sizes();
    if (!rollsEarly && last != null && last.hasRoomFor(bytes)) {
      if (sizes.isLarge(last.header.capacity()) && last.end() > last.header.capacity() / 2) {
        spare.prepare(sizes.next(last.header.capacity()));
      }
      return last;
    }
    long previousSize = last == null ? 0 : last.header.capacity();
// If a segment is rolled before it is half full, base the next size on the bytes used.
// Otherwise, frequent early rolls would create ever larger, mostly empty files.
if (last != null && rollsEarly && last.end() <= previousSize / 2) { previousSize = last.end(); }
return roll(Math.max(sizes.next(previousSize), SegmentHeader.SIZE + bytes), end);
}

/** Finishes the last segment, if there is one, and creates the segment for the next writes. */
private Segment roll(long capacity, LogEndSequenceNumbers end) throws IOException {
    if (last == null) {
      LogFolderNames.create(folder, persistenceId, /* flush= */ false);
      if (end.highest() == 0) {
        names.ofFolder();
      }
    } else if (last.isEmpty()) {
      removeTooSmall(last);
    } else {
      // Recovery assumes that all durable entries before the last segment are flushed in their
      // segments.
      if (end.durable() > end.settled()) {
        last.force();
        unforced.remove(last);
      }
      if (last.index.size() > 1) {
        IndexFile.write(last, context.failures());
      }
    }
    SegmentHeader header = SegmentHeader.create(end.highest() + 1, end.durable(), capacity);
    Segment next = Segment.create(context.files(), folder, spare, header);
    names.ofSegment();
    if (last != null && last.index.size() > 1) {
      last.index.unload();
    }
    segments.put(next.header.firstSequenceNr(), next);
    last = next;
    context.metrics().segments(1);
    return next;
  }

  /**
   * Removes an empty segment that is too small, before its successor is created. Two segments must
   * never begin with the same sequence number.
   */
  private void removeTooSmall(Segment empty) throws IOException { unforced.remove(empty); empty.remove(); DurableFiles.forceDirectory(folder); segments.remove(empty.header.firstSequenceNr());
    context.metrics().segments(-1);
  }

  /**
   * Returns whether so many bytes are unflushed that the disk should start writing them. Flushing
   * too much at once would delay all other writes. Returns true only once for the same bytes.
   */
  boolean hasMuchUnforced() {
    if (unforcedBytes < EARLY_FLUSH_BYTES) { return false; }
unforcedBytes = 0;
return true;
  }

  /** Returns the segments with unflushed writes, and stops tracking them. The caller must flush them. */
  List<Segment> takeUnforced() {
    List<Segment> taken = new ArrayList<>(unforced);
    unforced.clear();
    unforcedBytes = 0;
    return taken;
  }

  /** Makes the next write begin a new segment. */
  void seal() {
    if (last != null) {
      last.seal();
    }
  }

  /** Returns whether a segment ends with this entry. */
  boolean hasBorderAfter(long sequenceNr, long highest) {
    return sequenceNr == highest || segments.containsKey(sequenceNr + 1);
  }

  /**
   * Replaces all segments that begin within the repaired segment's range of sequence numbers. The
   * repaired segment must already be flushed.
   */
  void replace(Segment repaired, long lastSequenceNr) throws IOException {
    long first = repaired.header.firstSequenceNr();
    List<Segment> old = List.copyOf(segments.subMap(first, true, lastSequenceNr, true).values());
    segments.put(first, repaired);
    segments.subMap(first, false, lastSequenceNr, true).clear();
    last = segments.lastEntry().getValue();
    context.metrics().segments(1 - old.size());
    for (Segment segment : old) {
      unforced.remove(segment);
      segment.remove();
    }
  }

  /** Returns the directory entries of new files, which must be flushed in addition to the files' content. */
  UnflushedDirectoryEntries names() {
    return names;
  }

  /**
   * Takes the oldest segment out of the log if all its entries are deleted. The caller removes its
   * file. A segment without entries stays, because the next write uses it.
   *
   * @param deleted highest deleted sequence number
   * @param highest sequence number of the last entry
   * @return null when there is no segment to remove
   */
  @Nullable Segment takeDeleted(long deleted, long highest) {
    Map.Entry<Long, Segment> oldest = segments.firstEntry();
    if (oldest == null) {
      return null;
    }
    Map.Entry<Long, Segment> second = segments.higherEntry(oldest.getKey());
    long end = second == null ? highest : second.getValue().header.previousSequenceNr();
    if (end > deleted || (second == null && oldest.getValue().isEmpty())) {
      return null;
    }
    segments.remove(oldest.getKey());
    unforced.remove(oldest.getValue());
    context.metrics().segments(-1);
    if (second == null) {
      last = null;
      spare.drop();
    }
    return oldest.getValue();
  }
}
