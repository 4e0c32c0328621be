package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.segment.EntryCursor;
import io.tidemark.internal.journal.segment.IndexFile;
import io.tidemark.internal.journal.segment.IndexPageCache;
import io.tidemark.internal.journal.segment.Segment;
import io.tidemark.internal.journal.segment.SegmentHeader;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Reads the stored events (entries) of one persistence ID without taking the locks of its {@link
 * SegmentLog}, so that writes can continue during a slow read. The view ends at the last entry that
 * was acknowledged when it was created. A wrong checksum or a gap causes a {@link
 * DamagedLogException}.
 *
 * @param segments the segments by first sequence number; shared with the log, which may delete
 *     segments meanwhile
 * @param deleted the highest deleted sequence number; entries up to it are hidden
 * @param upTo the sequence number of the last visible entry
 * @param failures receives the error if a read rebuilds a segment's index and cannot store it
 */
public record LogView(
    String persistenceId,
    NavigableMap<Long, Segment> segments,
    long deleted,
    long upTo,
    IndexPageCache indexCache,
    BackgroundFailures failures) {
  public interface Reader {
    /**
     * Handles the cursor's current entry. Its bytes are valid only during the call. Returns false
     * to stop.
     */
    boolean on(EntryCursor entry) throws IOException;
  }

  private static final long UNKNOWN = -1;

  /** Passes the entries from the sequence number on to the reader, in order. */
  void read(long fromSequenceNr, Reader reader) throws IOException {
    read(fromSequenceNr, /* smallRead= */ false, reader);
  }

  /**
   * Passes the entries from the sequence number on to the reader, in order.
   *
   * @param little whether the reader needs only a few KiB, so that reading far ahead would be wasted
   */
  void read(long fromSequenceNr, boolean little, Reader reader) throws IOException {
    long from = Math.max(fromSequenceNr, deleted + 1);
    Map.Entry<Long, Segment> at = segments.floorEntry(from);
    if (at == null) {
      at = segments.firstEntry();
    }
    while (at != null && at.getKey() <= upTo) {
      Map.Entry<Long, Segment> next = segments.higherEntry(at.getKey());
      long last = next == null ? upTo : Math.min(upTo, next.getValue().header.previousSequenceNr());
      ByteBuffer buffer = ReadBufferPool.take();
      try {
        if (from <= last && !read(at.getValue(), from, last, buffer, little, reader)) {
          return;
        }
      } catch (NoSuchFileException e) {
        Map.Entry<Long, Segment> now = segments.floorEntry(at.getKey());
        if (now != null) {
          if (now.getValue() == at.getValue()) { throw DamagedLogException.missing(persistenceId, at.getValue()); }
throw new IOException("A repair has replaced " + at.getValue().file + "; read again", e);
        }
        // The segment was deleted while it was read; the remaining entries are in later
        // segments.
      } finally {
        ReadBufferPool.release(buffer);
      }
      at = next;
    }
  }

  /**
   * Checks that each segment's file exists and has the right header. The files are opened anew,
   * because a read through a pooled handle would not notice a deleted or replaced file.
   */
  void checkFiles() throws IOException {
    for (Segment segment : segments.values()) {
      long first = segment.header.firstSequenceNr();
      try {
        if (!SegmentHeader.bytesIn(segment.file).equals(segment.header.encode())) {
          throw new DamagedLogException(
              persistenceId, segment.file, 0, first, "unreadable segment header");
        }
      } catch (NoSuchFileException e) {
        if (segments.get(first) == segment) {
          throw DamagedLogException.missing(persistenceId, segment);
        }
      }
    }
  }

  /** Passes one segment's entries between two sequence numbers, both included, to the reader. Returns false if the reader has stopped the read. */
  private boolean read(
      Segment segment, long from, long last, ByteBuffer buffer, boolean little, Reader reader)
      throws IOException {
    long start =
        IndexFile.lookUp(segment, indexCache, failures, index -> index.positionBefore(from));
    EntryCursor cursor = new EntryCursor(segment, start, segment.allocated(), buffer);
    if (little) {
      cursor.readLittleAhead();
    }
    boolean atStart = start == SegmentHeader.SIZE;
    long previous = atStart ? segment.header.previousSequenceNr() : UNKNOWN;
    while (previous < last) {
      if (!cursor.advance() || (previous != UNKNOWN && cursor.previousSequenceNr() != previous)) {
        throw new DamagedLogException(
            persistenceId,
            segment.file,
            cursor.position(),
            Math.max(previous + 1, segment.header.firstSequenceNr()),
            "unreadable entry");
      }
      previous = cursor.sequenceNr();
      if (previous >= from && previous <= last && !reader.on(cursor)) {
        return false;
      }
    }
    return true;
  }
}
