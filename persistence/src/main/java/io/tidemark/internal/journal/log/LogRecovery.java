package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.segment.EntryCursor;
import io.tidemark.internal.journal.segment.IndexFile;
import io.tidemark.internal.journal.segment.RepairedSegment;
import io.tidemark.internal.journal.segment.Segment;
import io.tidemark.internal.journal.segment.SegmentFiles;
import io.tidemark.internal.journal.segment.SegmentHeader;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;

/**
 * Finds the end of one persistence ID's log in its segment files after a restart or an I/O error.
 * It has to distinguish an interrupted write, which is safe to discard, from damage to flushed
 * entries, which must be reported.
 *
 * <p>Every entry (stored event) records the sequence number up to which the log had been flushed
 * when the entry was written, and so does the log's {@link LogCheckpoint}. An unreadable entry at
 * or below the highest such number is damage. Above that number, nothing proves that the entry was
 * flushed, so recovery treats it as interrupted and truncates the log there. An atomic write is
 * kept completely or not at all.
 *
 * <p>After recovery, the remaining entries are flushed and only zeros follow them, so a discarded
 * write cannot reappear when the log grows.
 */
public final class LogRecovery {
  private static final Logger LOG = EscapingLogger.of(LogRecovery.class);

  /**
   * A log that is completely on disk.
   *
   * @param highest the last sequence number
   * @param truncatedBytes number of bytes of unfinished writes that were truncated
   * @param scanned number of bytes that were read and checked
   */
  record Recovered(
      List<Segment> segments,
      LogCheckpoint checkpoint,
      long highest,
      long truncatedBytes,
      long scanned) {}

  private final String persistenceId;
  private final Path folder;
  private final FileHandlePool files;
  /** The last sequence number that is flushed in its segment. Later entries are written again, because the kernel may have dropped them after a failed flush. */
  private final long settled;
  private final LogCheckpoint checkpoint;
  private final List<Segment> segments = new ArrayList<>();

  /** Segments whose headers were lost. */
  private final List<Segment> segmentsWithoutHeader = new ArrayList<>();

  /**
   * Index files that contain truncated entries. They must be deleted, or reads would look for new
   * entries at wrong positions.
   */
  private final List<Path> staleIndexFiles = new ArrayList<>();

  /**
   * The highest sequence number that is known to have been flushed or acknowledged. An unreadable
   * entry at or below it is damage.
   */
  private long durable;

  /**
   * The index of the segment in which the valid entries end. {@link #goodEnd} is the byte position
   * after the last complete atomic write in that segment.
   */
  private int goodSegment;

  private long goodEnd;

  /** Whether only zeros follow the valid entries, so that their segment needs no further search. */
  private boolean endsInZeros;

  private long scanned;
  /** The last sequence number of the last complete atomic write that was found. */
  private long highest;

  private LogRecovery(
      String persistenceId, Path folder, FileHandlePool files, long acknowledged, long settled)
      throws IOException {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.files = files;
    this.settled = settled;
    this.checkpoint = LogCheckpoint.read(persistenceId, folder);
    this.durable = Math.max(checkpoint.durable(), acknowledged);
    this.highest = checkpoint.durable();
  }

  /**
   * Finds the log's valid end, truncates any interrupted write, and flushes the remaining entries.
   *
   * @param acknowledged the last entry that this process knows to have been acknowledged; 0 at a
   *     start
   * @param settled the last entry that this process has flushed in its segment; higher than all
   *     entries when no flush has failed, as at a start
   */
  static Recovered recover(
      String persistenceId, Path folder, FileHandlePool files, long acknowledged, long settled)
      throws IOException {
    return new LogRecovery(persistenceId, folder, files, acknowledged, settled).recover();
  }

  private Recovered recover() throws IOException {
    RepairedSegment.finishReplacements(folder, files);
    openSegments();
    if (segments.isEmpty()) {
      if (durable > checkpoint.deleted()) {
        throw damage(folder, 0, checkpoint.deleted() + 1, "segments are missing");
      }
      return new Recovered(List.of(), checkpoint, highest, 0, 0);
    }
    if (segments.get(0).header.previousSequenceNr() > checkpoint.deleted()) {
      return withoutBeginning();
    }
    int first = firstToScan();
    scan(first);
    Segment last = segments.get(goodSegment);
    endsInZeros = !last.hasBytesBehind(goodEnd);
    scanBeyond();
    if (highest < checkpoint.deleted() && durable <= checkpoint.deleted()) {
// After a power loss, segments of a completely deleted log can reappear.
      return drop(0);
    }
    if (highest < durable) {
      throw damage(last.file, goodEnd, highest + 1, "unreadable entry that was flushed to disk");
    }
    long truncatedBytes = truncateAndFlush(first);
    return new Recovered(List.copyOf(segments), checkpoint, highest, truncatedBytes, scanned);
  }

  /**
   * Recovers a log whose oldest segment is missing. A power loss can remove an unflushed segment
   * and leave the next one, so this is damage only if the missing entries had been flushed.
   */
  private Recovered withoutBeginning() throws IOException {
    goodEnd = SegmentHeader.SIZE;
    scanBeyond();
    Path oldest = segments.get(0).file;
    if (durable > checkpoint.deleted()) {
      throw damage(oldest, 0, checkpoint.deleted() + 1, "the previous segment is missing");
    }
    LOG.warn(
        "Log of [{}]: truncated all entries after sequence number {} in {}, because the previous"
            + " segment is missing. Either it was not flushed before a crash, or the disk has lost it",
        persistenceId,
        checkpoint.durable(),
        oldest);
    return drop(segments.stream().mapToLong(Segment::allocated).sum());
  }

  /** Drops all segments, for example those of a deleted log that reappeared after a power loss. */
  private Recovered drop(long truncatedBytes) throws IOException {
    for (Segment segment : segments) {
      segment.remove();
    }
    DurableFiles.forceDirectory(folder);
    return new Recovered(List.of(), checkpoint, checkpoint.durable(), truncatedBytes, scanned);
  }

  /** Opens the log's segment files in order, and deletes the temporary files and fully deleted segments that a crash has left behind. */
  private void openSegments() throws IOException {
    List<Path> found = new ArrayList<>();
    List<Path> all = DurableFiles.list(folder);
    if (!all.isEmpty()) {
      // The files may have been created or renamed just before a crash, or a flush may have
      // failed. So flush the directory before deleting segments: the checkpoint of their deletion
      // must survive a power loss.
      DurableFiles.forceDirectory(folder);
    }
    for (Path file : all) {
      String name = file.getFileName().toString();
      if (name.endsWith(SegmentFiles.SUFFIX)) {
        found.add(file);
      } else if (name.endsWith(".next")) {
        // The thread that creates a spare segment may delete it at any time after a failure.
        Files.deleteIfExists(file);
      }
    }
    for (int i = 0; i < found.size(); i++) {
      if (i + 1 < found.size()
          && SegmentFiles.firstSequenceNrIn(found.get(i + 1)) - 1 <= checkpoint.deleted()) {
        removeDeleted(found.get(i));
      } else {
        segments.add(openSegment(found.get(i)));
      }
    }
  }

  /**
   * Removes a segment with only deleted entries. A crash can leave it behind, and after a power
   * loss it can reappear, possibly without its neighbours.
   */
  private static void removeDeleted(Path segment) throws IOException {
    Files.deleteIfExists(segment);
    Files.deleteIfExists(SegmentFiles.indexOf(segment));
  }

  /** Opens one segment file. A damaged header is reconstructed from the file's name, and is rewritten at the end of the recovery. */
  private Segment openSegment(Path file) throws IOException {
    ByteBuffer bytes = SegmentHeader.bytesIn(file);
    long size = Files.size(file);
    SegmentHeader.check(file, bytes);
    SegmentHeader header = SegmentHeader.of(file, bytes, size).orElse(null);
    if (header == null) {
      throw damage(
          file, 0, Math.max(1, SegmentFiles.firstSequenceNrIn(file)), "unreadable segment header");
    }
    Segment segment = new Segment(files, file, header, Math.max(size, SegmentHeader.SIZE));
    if (!header.encode().equals(bytes)) {
      segmentsWithoutHeader.add(segment);
    }
    return segment;
  }

  /**
   * Returns the index of the segment at which the scan starts: the last segment whose predecessor
   * is known to be completely flushed, or else the first segment.
   */
  private int firstToScan() {
    int index = segments.size() - 1;
    while (index > 0 && !isCompleteBefore(segments.get(index).header)) {
      index--;
    }
    return index;
  }

  /** Returns whether all entries before the segment with this header are known to be flushed. */
  private boolean isCompleteBefore(SegmentHeader header) {
    return Math.max(header.durableSequenceNr(), checkpoint.checked())
        >= header.previousSequenceNr();
  }

  /** Verifies the segments from the given index on, until one does not continue where its predecessor ends. */
  private void scan(int first) throws IOException {
    goodSegment = first;
    goodEnd = SegmentHeader.SIZE;
    highest = segments.get(first).header.previousSequenceNr();
    for (int i = first; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      durable = Math.max(durable, segment.header.durableSequenceNr());
      if (segment.header.previousSequenceNr() != highest) {
        return;
      }
      goodSegment = i;
      scan(segment);
    }
  }

  /** Verifies and indexes a segment's entries, up to the first invalid one. Entries before the log's checkpoint are skipped, and are verified only when somebody reads them. */
  private void scan(Segment segment) throws IOException {
    goodEnd = SegmentHeader.SIZE;
    if (checkpoint.endIn(segment)) {
      highest = checkpoint.durable();
      goodEnd = checkpoint.position();
    }
    IndexFile.recover(segment, goodEnd);
    long began = goodEnd;
    EntryCursor cursor = new EntryCursor(segment, goodEnd, segment.allocated());
    long previous = highest;
    while (cursor.advance()
        && cursor.previousSequenceNr() == previous
        && cursor.sequenceNr() > previous) {
      previous = cursor.sequenceNr();
      durable = Math.max(durable, cursor.durableSequenceNr());
      cursor.addToIndex();
      if (!cursor.continues()) {
        highest = previous;
        goodEnd = cursor.position();
      }
    }
    if (segment.endsAt(goodEnd)) {
      staleIndexFiles.add(SegmentFiles.indexOf(segment.file));
    }
    scanned += cursor.position() - began;
  }

  /** Searches for readable entries after the point where the scan stopped. Each entry records how far the log had been flushed, so they can prove that the gap is damage. */
  private void scanBeyond() throws IOException {
    for (int i = goodSegment; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long from = i == goodSegment ? goodEnd : SegmentHeader.SIZE;
      durable = Math.max(durable, segment.header.durableSequenceNr());
      if (i == goodSegment && endsInZeros) {
        continue;
      }
      EntryCursor cursor = new EntryCursor(segment, from, segment.allocated());
      while (cursor.search()) {
        durable = Math.max(durable, cursor.durableSequenceNr());
      }
    }
  }

  /** Removes everything after the last complete atomic write, and flushes the segments from the given index on. Returns the number of bytes removed. */
  private long truncateAndFlush(int first) throws IOException {
    Segment last = segments.get(goodSegment);
    long truncatedBytes = endsInZeros ? 0 : last.allocated() - goodEnd;
    boolean removed = segments.size() - 1 > goodSegment;
    while (segments.size() - 1 > goodSegment) {
      Segment unreachable = segments.remove(segments.size() - 1);
      truncatedBytes += unreachable.allocated();
      unreachable.remove();
    }
    for (Path index : staleIndexFiles) {
      removed |= Files.deleteIfExists(index);
    }
    if (removed) {
      DurableFiles.forceDirectory(folder);
    }
    segmentsWithoutHeader.retainAll(segments);
    for (Segment segment : segmentsWithoutHeader) {
      segment.writeHeader();
    }
    for (Segment segment : segments.subList(first, segments.size())) {
      long from = Math.min(durable, settled);
      segment.settle(segment.index.positionBefore(from), endsInZeros && segment.equals(last));
    }
    if (truncatedBytes > 0) {
      LOG.warn(
          "Log of [{}]: truncated the unreadable end after sequence number {} in {} at position {}."
              + " Usually, a crash or an I/O error has interrupted a write before it was flushed."
              + " The write may have been acknowledged if the flush policy is os, or if the disk"
              + " lost or damaged it after the flush. A partition's replica fetches missing records"
              + " from the other replicas, if there are any",
          persistenceId,
          highest,
          last.file,
          goodEnd);
    }
    return truncatedBytes;
  }

  private DamagedLogException damage(Path file, long position, long sequenceNr, String what) {
    return new DamagedLogException(persistenceId, file, position, sequenceNr, what);
  }
}
