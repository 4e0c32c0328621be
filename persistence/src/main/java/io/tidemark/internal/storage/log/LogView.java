package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.IndexPageCache;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the stored events (entries) of one persistence ID without taking the locks of its {@link
 * SegmentLog}, so that writes can continue during a slow read. The view ends at the last entry that
 * was acknowledged when it was created. A wrong checksum or a gap causes a {@link
 * DamagedLogException}.
 *
 * @param segments the segments by first sequence number; shared with the log, which may delete
 *     segments meanwhile
 * @param deletedSequenceNr the highest deleted sequence number; entries up to it are hidden
 * @param acknowledgedSequenceNr the sequence number of the last visible entry
 * @param failures receives the error if a read rebuilds a segment's index and cannot store it
 */
public record LogView(
    String persistenceId,
    NavigableMap<Long, Segment> segments,
    long deletedSequenceNr,
    long acknowledgedSequenceNr,
    IndexPageCache indexCache,
    BackgroundFailures failures) {
  public interface Reader {
    /**
     * Handles the cursor's current entry. Its bytes are valid only during the call. Returns false
     * to stop.
     */
    boolean onEntry(EntryCursor cursor) throws IOException;
  }

  private static final long UNKNOWN = -1;

  /** Passes the entries from the sequence number on to the reader, in order. */
  void read(long fromSequenceNr, Reader reader) throws IOException {
    read(fromSequenceNr, /* smallRead= */ false, reader);
  }

  /**
   * Passes the entries from the sequence number on to the reader, in order.
   *
   * @param smallRead whether the reader needs only a few KiB, so that reading far ahead would be
   *     wasted
   */
  void read(long fromSequenceNr, boolean smallRead, Reader reader) throws IOException {
    long firstSequenceNr = Math.max(fromSequenceNr, deletedSequenceNr + 1);
    Progress progress = new Progress(firstSequenceNr);
    Map.Entry<Long, Segment> current = segments.floorEntry(firstSequenceNr);
    if (current == null) {
      current = segments.firstEntry();
    }
    while (current != null && current.getKey() <= acknowledgedSequenceNr) {
      Map.Entry<Long, Segment> next = segments.higherEntry(current.getKey());
      long lastSequenceNr =
          next == null
              ? acknowledgedSequenceNr
              : Math.min(acknowledgedSequenceNr, next.getValue().header.previousSequenceNr());
      ByteBuffer buffer = ReadBufferPool.acquire();
      try {
        if (progress.nextSequenceNr <= lastSequenceNr
            && !readSegment(
                current.getValue(), progress, lastSequenceNr, buffer, smallRead, reader)) {
          return;
        }
      } catch (NoSuchFileException e) {
        Map.Entry<Long, Segment> stillListed = awaitSegmentAt(current.getKey());
        if (stillListed != null) {
          if (stillListed.getValue() == current.getValue()) {
            throw DamagedLogException.missingSegment(persistenceId, current.getValue());
          }
          if (!current.getValue().hasEquivalentReplacement()) {
            // A repair may have moved batches to entries that the reader has already passed.
            throw new IOException(
                "A repair has replaced " + current.getValue().file + "; read again", e);
          }
          next = stillListed;
        }
        // Otherwise the segment was deleted while it was read; the remaining entries are in later
        // segments.
      } finally {
        ReadBufferPool.release(buffer);
      }
      current = next;
    }
  }

  /** How far a read has got, so that it can continue in the file that has replaced a segment. */
  private static final class Progress {
    private long nextSequenceNr;

    Progress(long nextSequenceNr) {
      this.nextSequenceNr = nextSequenceNr;
    }
  }

  /** Returns the segment with this entry, after waiting for a replacement that is under way. */
  private Map.@Nullable Entry<Long, Segment> awaitSegmentAt(long sequenceNr) {
    synchronized (segments) {
      return segments.floorEntry(sequenceNr);
    }
  }

  /**
   * Checks that each segment's file exists and has the right header. The files are opened anew,
   * because a read through a pooled handle would not notice a deleted or replaced file.
   */
  void checkFiles() throws IOException {
    for (Segment segment : segments.values()) {
      long firstSequenceNr = segment.header.firstSequenceNr();
      try {
        if (!SegmentHeader.readBytes(segment.file).equals(segment.header.encode())) {
          throw new DamagedLogException(
              persistenceId, segment.file, 0, firstSequenceNr, "unreadable segment header");
        }
      } catch (NoSuchFileException e) {
        Map.Entry<Long, Segment> stillListed = awaitSegmentAt(firstSequenceNr);
        if (stillListed != null && stillListed.getValue() == segment) {
          throw DamagedLogException.missingSegment(persistenceId, segment);
        }
      }
    }
  }

  /**
   * Passes one segment's unread entries, up to and including a sequence number, to the reader.
   * Returns false if the reader has stopped the read.
   */
  private boolean readSegment(
      Segment segment,
      Progress progress,
      long lastSequenceNr,
      ByteBuffer buffer,
      boolean smallRead,
      Reader reader)
      throws IOException {
    long firstSequenceNr = progress.nextSequenceNr;
    long startPosition =
        IndexFile.lookUp(
            segment, indexCache, failures, index -> index.positionBefore(firstSequenceNr));
    EntryCursor cursor = new EntryCursor(segment, startPosition, segment.allocatedBytes(), buffer);
    if (smallRead) {
      cursor.reduceReadAhead();
    }
    boolean atStart = startPosition == SegmentHeader.SIZE;
    long previousSequenceNr = atStart ? segment.header.previousSequenceNr() : UNKNOWN;
    while (previousSequenceNr < lastSequenceNr) {
      if (!cursor.advance()
          || (previousSequenceNr != UNKNOWN && cursor.previousSequenceNr() != previousSequenceNr)) {
        throw new DamagedLogException(
            persistenceId,
            segment.file,
            cursor.position(),
            Math.max(previousSequenceNr + 1, segment.header.firstSequenceNr()),
            "unreadable entry");
      }
      previousSequenceNr = cursor.sequenceNr();
      if (previousSequenceNr >= firstSequenceNr
          && previousSequenceNr <= lastSequenceNr
          && !reader.onEntry(cursor)) {
        return false;
      }
      progress.nextSequenceNr = Math.max(firstSequenceNr, previousSequenceNr + 1);
    }
    return true;
  }
}
