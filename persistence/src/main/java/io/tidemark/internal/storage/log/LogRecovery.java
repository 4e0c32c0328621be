package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.RepairedSegment;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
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
   * @param highestSequenceNr the last sequence number
   * @param truncatedBytes number of bytes of unfinished writes that were truncated
   * @param scannedBytes number of bytes that were read and checked
   */
  record RecoveredLog(
      List<Segment> segments,
      LogCheckpoint checkpoint,
      long highestSequenceNr,
      long truncatedBytes,
      long scannedBytes) {}

  private final String persistenceId;
  private final Path folder;
  private final FileHandlePool files;

  /**
   * The last sequence number that is flushed in its segment. Later entries are written again,
   * because the kernel may have dropped them after a failed flush.
   */
  private final long flushedSequenceNr;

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
  private long durableSequenceNr;

  /**
   * The index of the segment in which the valid entries end. {@link #validEndPosition} is the byte
   * position after the last complete atomic write in that segment.
   */
  private int lastValidSegmentIndex;

  private long validEndPosition;

  /** Whether only zeros follow the valid entries, so that their segment needs no further search. */
  private boolean endsInZeros;

  private long scannedBytes;

  /** The last sequence number of the last complete atomic write that was found. */
  private long highestSequenceNr;

  private LogRecovery(
      String persistenceId,
      Path folder,
      FileHandlePool files,
      long acknowledgedSequenceNr,
      long flushedSequenceNr)
      throws IOException {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.files = files;
    this.flushedSequenceNr = flushedSequenceNr;
    this.checkpoint = LogCheckpoint.read(persistenceId, folder);
    this.durableSequenceNr = Math.max(checkpoint.durableSequenceNr(), acknowledgedSequenceNr);
    this.highestSequenceNr = checkpoint.durableSequenceNr();
  }

  /**
   * Finds the log's valid end, truncates any interrupted write, and flushes the remaining entries.
   *
   * @param acknowledgedSequenceNr the last entry that this process knows to have been acknowledged;
   *     0 at a start
   * @param flushedSequenceNr the last entry that this process has flushed in its segment; higher
   *     than all entries when no flush has failed, as at a start
   */
  static RecoveredLog recover(
      String persistenceId,
      Path folder,
      FileHandlePool files,
      long acknowledgedSequenceNr,
      long flushedSequenceNr)
      throws IOException {
    return new LogRecovery(persistenceId, folder, files, acknowledgedSequenceNr, flushedSequenceNr)
        .recover();
  }

  private RecoveredLog recover() throws IOException {
    RepairedSegment.finishReplacements(folder, files);
    openSegments();
    if (segments.isEmpty()) {
      if (durableSequenceNr > checkpoint.deletedSequenceNr()) {
        throw damageException(
            folder, 0, checkpoint.deletedSequenceNr() + 1, "segments are missing");
      }
      return new RecoveredLog(List.of(), checkpoint, highestSequenceNr, 0, 0);
    }
    if (segments.get(0).header.previousSequenceNr() > checkpoint.deletedSequenceNr()) {
      return recoverWithoutFirstSegment();
    }
    int firstSegmentIndex = firstSegmentToScan();
    scan(firstSegmentIndex);
    Segment lastSegment = segments.get(lastValidSegmentIndex);
    endsInZeros = !lastSegment.hasDataAfter(validEndPosition);
    scanBeyondLastValid();
    if (highestSequenceNr < checkpoint.deletedSequenceNr()
        && durableSequenceNr <= checkpoint.deletedSequenceNr()) {
      // After a power loss, segments of a completely deleted log can reappear.
      return deleteAllSegments(0);
    }
    if (highestSequenceNr < durableSequenceNr) {
      throw damageException(
          lastSegment.file,
          validEndPosition,
          highestSequenceNr + 1,
          "unreadable entry that was flushed to disk");
    }
    long truncatedBytes = truncateAndFlush(firstSegmentIndex);
    return new RecoveredLog(
        List.copyOf(segments), checkpoint, highestSequenceNr, truncatedBytes, scannedBytes);
  }

  /**
   * Recovers a log whose oldest segment is missing. A power loss can remove an unflushed segment
   * and leave the next one, so this is damage only if the missing entries had been flushed.
   */
  private RecoveredLog recoverWithoutFirstSegment() throws IOException {
    validEndPosition = SegmentHeader.SIZE;
    scanBeyondLastValid();
    Path oldest = segments.get(0).file;
    if (durableSequenceNr > checkpoint.deletedSequenceNr()) {
      throw damageException(
          oldest, 0, checkpoint.deletedSequenceNr() + 1, "the previous segment is missing");
    }
    LOG.warn(
        "Log of [{}]: truncated all entries after sequence number {} in {}, because the previous"
            + " segment is missing. Either it was not flushed before a crash, or the disk has lost it",
        persistenceId,
        checkpoint.durableSequenceNr(),
        oldest);
    return deleteAllSegments(segments.stream().mapToLong(Segment::allocatedBytes).sum());
  }

  /** Drops all segments, for example those of a deleted log that reappeared after a power loss. */
  private RecoveredLog deleteAllSegments(long truncatedBytes) throws IOException {
    for (Segment segment : segments) {
      segment.remove();
    }
    DurableFiles.flushDirectory(folder);
    return new RecoveredLog(
        List.of(), checkpoint, checkpoint.durableSequenceNr(), truncatedBytes, scannedBytes);
  }

  /**
   * Opens the log's segment files in order, and deletes the temporary files and fully deleted
   * segments that a crash has left behind.
   */
  private void openSegments() throws IOException {
    List<Path> segmentFiles = new ArrayList<>();
    List<Path> allFiles = DurableFiles.list(folder);
    if (!allFiles.isEmpty()) {
      // The files may have been created or renamed just before a crash, or a flush may have
      // failed. So flush the directory before deleting segments: the checkpoint of their deletion
      // must survive a power loss.
      DurableFiles.flushDirectory(folder);
    }
    for (Path file : allFiles) {
      String name = file.getFileName().toString();
      if (name.endsWith(SegmentFiles.SUFFIX)) {
        segmentFiles.add(file);
      } else if (name.endsWith(".next")) {
        // The thread that creates a spare segment may delete it at any time after a failure.
        Files.deleteIfExists(file);
      }
    }
    for (int i = 0; i < segmentFiles.size(); i++) {
      if (i + 1 < segmentFiles.size()
          && SegmentFiles.firstSequenceNrOf(segmentFiles.get(i + 1)) - 1
              <= checkpoint.deletedSequenceNr()) {
        removeDeletedSegment(segmentFiles.get(i));
      } else {
        segments.add(openSegment(segmentFiles.get(i)));
      }
    }
  }

  /**
   * Removes a segment with only deleted entries. A crash can leave it behind, and after a power
   * loss it can reappear, possibly without its neighbours.
   */
  private static void removeDeletedSegment(Path segment) throws IOException {
    Files.deleteIfExists(segment);
    Files.deleteIfExists(SegmentFiles.indexFileOf(segment));
  }

  /**
   * Opens one segment file. A damaged header is reconstructed from the file's name, and is
   * rewritten at the end of the recovery.
   */
  private Segment openSegment(Path file) throws IOException {
    ByteBuffer bytes = SegmentHeader.readBytes(file);
    long size = Files.size(file);
    SegmentHeader.checkFormatVersion(file, bytes);
    SegmentHeader header = SegmentHeader.decodeOrReconstruct(file, bytes, size).orElse(null);
    if (header == null) {
      throw damageException(
          file, 0, Math.max(1, SegmentFiles.firstSequenceNrOf(file)), "unreadable segment header");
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
  private int firstSegmentToScan() {
    int index = segments.size() - 1;
    while (index > 0 && !isFlushedBefore(segments.get(index).header)) {
      index--;
    }
    return index;
  }

  /** Returns whether all entries before the segment with this header are known to be flushed. */
  private boolean isFlushedBefore(SegmentHeader header) {
    return Math.max(header.durableSequenceNr(), checkpoint.verifiedSequenceNr())
        >= header.previousSequenceNr();
  }

  /**
   * Verifies the segments from the given index on, until one does not continue where its
   * predecessor ends.
   */
  private void scan(int firstSegmentIndex) throws IOException {
    lastValidSegmentIndex = firstSegmentIndex;
    validEndPosition = SegmentHeader.SIZE;
    highestSequenceNr = segments.get(firstSegmentIndex).header.previousSequenceNr();
    for (int i = firstSegmentIndex; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      durableSequenceNr = Math.max(durableSequenceNr, segment.header.durableSequenceNr());
      if (segment.header.previousSequenceNr() != highestSequenceNr) {
        return;
      }
      lastValidSegmentIndex = i;
      scan(segment);
    }
  }

  /**
   * Verifies and indexes a segment's entries, up to the first invalid one. Entries before the log's
   * checkpoint are skipped, and are verified only when somebody reads them.
   */
  private void scan(Segment segment) throws IOException {
    validEndPosition = SegmentHeader.SIZE;
    if (checkpoint.pointsInto(segment)) {
      highestSequenceNr = checkpoint.durableSequenceNr();
      validEndPosition = checkpoint.position();
    }
    IndexFile.recover(segment, validEndPosition);
    long startPosition = validEndPosition;
    EntryCursor cursor = new EntryCursor(segment, validEndPosition, segment.allocatedBytes());
    long previousSequenceNr = highestSequenceNr;
    while (cursor.advance()
        && cursor.previousSequenceNr() == previousSequenceNr
        && cursor.sequenceNr() > previousSequenceNr) {
      previousSequenceNr = cursor.sequenceNr();
      durableSequenceNr = Math.max(durableSequenceNr, cursor.durableSequenceNr());
      cursor.addToIndex();
      if (!cursor.continuesAtomicWrite()) {
        highestSequenceNr = previousSequenceNr;
        validEndPosition = cursor.position();
      }
    }
    if (segment.setEndPosition(validEndPosition)) {
      staleIndexFiles.add(SegmentFiles.indexFileOf(segment.file));
    }
    scannedBytes += cursor.position() - startPosition;
  }

  /**
   * Searches for readable entries after the point where the scan stopped. Each entry records how
   * far the log had been flushed, so they can prove that the gap is damage.
   */
  private void scanBeyondLastValid() throws IOException {
    for (int i = lastValidSegmentIndex; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long from = i == lastValidSegmentIndex ? validEndPosition : SegmentHeader.SIZE;
      durableSequenceNr = Math.max(durableSequenceNr, segment.header.durableSequenceNr());
      if (i == lastValidSegmentIndex && endsInZeros) {
        continue;
      }
      EntryCursor cursor = new EntryCursor(segment, from, segment.allocatedBytes());
      while (cursor.advanceSkippingDamage()) {
        durableSequenceNr = Math.max(durableSequenceNr, cursor.durableSequenceNr());
      }
    }
  }

  /**
   * Removes everything after the last complete atomic write, and flushes the segments from the
   * given index on. Returns the number of bytes removed.
   */
  private long truncateAndFlush(int firstSegmentIndex) throws IOException {
    Segment lastSegment = segments.get(lastValidSegmentIndex);
    long truncatedBytes = endsInZeros ? 0 : lastSegment.allocatedBytes() - validEndPosition;
    boolean removed = segments.size() - 1 > lastValidSegmentIndex;
    while (segments.size() - 1 > lastValidSegmentIndex) {
      Segment unreachable = segments.remove(segments.size() - 1);
      truncatedBytes += unreachable.allocatedBytes();
      unreachable.remove();
    }
    for (Path index : staleIndexFiles) {
      removed |= Files.deleteIfExists(index);
    }
    if (removed) {
      DurableFiles.flushDirectory(folder);
    }
    segmentsWithoutHeader.retainAll(segments);
    for (Segment segment : segmentsWithoutHeader) {
      segment.writeHeader();
    }
    for (Segment segment : segments.subList(firstSegmentIndex, segments.size())) {
      long rewriteFromSequenceNr = Math.min(durableSequenceNr, flushedSequenceNr);
      segment.truncateAndFlush(
          segment.index.positionBefore(rewriteFromSequenceNr),
          endsInZeros && segment.equals(lastSegment));
    }
    if (truncatedBytes > 0) {
      LOG.warn(
          "Log of [{}]: truncated the unreadable end after sequence number {} in {} at position {}."
              + " Usually, a crash or an I/O error has interrupted a write before it was flushed."
              + " The write may have been acknowledged if the flush policy is os, or if the disk"
              + " lost or damaged it after the flush. A partition's replica fetches missing records"
              + " from the other replicas, if there are any",
          persistenceId,
          highestSequenceNr,
          lastSegment.file,
          validEndPosition);
    }
    return truncatedBytes;
  }

  private DamagedLogException damageException(
      Path file, long position, long sequenceNr, String description) {
    return new DamagedLogException(persistenceId, file, position, sequenceNr, description);
  }
}
