package io.tidemark.internal.storage.check;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.log.LogRecovery;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.StoredEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the checksums and the order of all journal entries of one persistence ID, without
 * changing any file. It serves the command line tools and the background check for damage.
 *
 * <p>It applies the same rules as the recovery at startup ({@link LogRecovery}), but reads every
 * segment file instead of only the end of the log. An unreadable entry that is known to have been
 * flushed is reported as damage. Any other unreadable entry is reported as an unfinished write,
 * which the node's next start will truncate.
 */
final class LogFileChecker {

  private static final int MAX_OPEN_FILES = 2;

  /** An entry that is withheld from the visitor until its atomic write has been read completely. */
  private record PendingEntry(StoredEntry entry, Path file, long position) {}

  private final Path folder;
  private final EntryVisitor visitor;
  private final LongConsumer onBytesRead;
  private final List<Segment> segments = new ArrayList<>();
  private final List<PendingEntry> pendingEntries = new ArrayList<>();
  private LogCheckpoint checkpoint = LogCheckpoint.NONE;

  /** The highest sequence number that is known to have been flushed. */
  private long durableSequenceNr;

  /** The last sequence number of the last complete atomic write that was found. */
  private long highestSequenceNr;

  private long entryCount;

  /**
   * The last sequence number given to the visitor, so that a repeated check skips those entries.
   */
  private long lastVisitedSequenceNr;

  /** The segment in which the last complete atomic write ends, and the position there. */
  private int lastValidSegmentIndex;

  private long validEndPosition;

  /** The sequence number and the byte position at which the scan found no further valid entry. */
  private long invalidSequenceNr;

  private long invalidPosition;

  LogFileChecker(Path folder, EntryVisitor visitor, LongConsumer onBytesRead) {
    this.folder = folder;
    this.visitor = visitor;
    this.onBytesRead = onBytesRead;
  }

  static boolean isSegment(Path file) {
    return file.getFileName().toString().endsWith(SegmentFiles.SUFFIX);
  }

  /**
   * Runs one check, from the first segment on. The visitor gets only entries that it has not seen
   * before.
   */
  LogCheckResult check() throws IOException {
    segments.clear();
    pendingEntries.clear();
    checkpoint = LogCheckpoint.NONE;
    durableSequenceNr = 0;
    highestSequenceNr = 0;
    entryCount = 0;
    try (FileHandlePool files = new FileHandlePool(MAX_OPEN_FILES)) {
      return check(files);
    }
  }

  private LogCheckResult check(FileHandlePool files) throws IOException {
    try {
      checkpoint = LogCheckpoint.read("", folder);
    } catch (DamagedLogException e) {
      return buildResult(0, new DamageReport(e.file(), 0, 1, "marks file is unreadable"));
    }
    durableSequenceNr = checkpoint.durableSequenceNr();
    highestSequenceNr = checkpoint.durableSequenceNr();
    Optional<DamageReport> headerDamage = openSegments(files);
    if (headerDamage.isPresent()) {
      return buildResult(0, headerDamage.get());
    }
    if (segments.isEmpty()) {
      if (durableSequenceNr > checkpoint.deletedSequenceNr()) {
        return buildResult(
            0,
            new DamageReport(
                folder, 0, checkpoint.deletedSequenceNr() + 1, "segments are missing"));
      }
      return buildResult(0, null);
    }
    if (segments.get(0).header.previousSequenceNr() > checkpoint.deletedSequenceNr()) {
      return checkWithoutFirstSegment();
    }
    scan();
    long laterEntries = scanBeyondLastValid();
    if (highestSequenceNr < checkpoint.deletedSequenceNr()
        && durableSequenceNr <= checkpoint.deletedSequenceNr()) {
      // After a power loss, segments of a completely deleted log can reappear.
      highestSequenceNr = checkpoint.durableSequenceNr();
      return buildResult(0, null);
    }
    if (highestSequenceNr < durableSequenceNr && hasGrownSinceScan()) {
      durableSequenceNr = highestSequenceNr;
    }
    if (highestSequenceNr < durableSequenceNr) {
      return buildResult(
          0,
          new DamageReport(
              segments.get(lastValidSegmentIndex).file,
              invalidPosition,
              invalidSequenceNr,
              "unreadable entry that was flushed to disk; %s later entries are readable"
                  .formatted(laterEntries)));
    }
    return buildResult(countUnfinishedBytes(), null);
  }

  /**
   * Returns whether the entry at which the scan stopped has become readable, because a running node
   * has written it since.
   */
  private boolean hasGrownSinceScan() throws IOException {
    Segment segment = segments.get(lastValidSegmentIndex);
    EntryCursor cursor = new EntryCursor(segment, invalidPosition, segment.allocatedBytes());
    return cursor.advance()
        && cursor.previousSequenceNr() == invalidSequenceNr - 1
        && cursor.sequenceNr() >= invalidSequenceNr;
  }

  /** Builds the result of the check from what the scan has found so far. */
  private LogCheckResult buildResult(long unfinishedBytes, @Nullable DamageReport damage) {
    long bytes = segments.stream().mapToLong(Segment::allocatedBytes).sum();
    return new LogCheckResult(
        checkpoint.deletedSequenceNr(),
        highestSequenceNr,
        durableSequenceNr,
        entryCount,
        segments.size(),
        bytes,
        unfinishedBytes,
        0,
        Optional.ofNullable(damage));
  }

  /**
   * Opens the log's segment files in order. Returns a report for the first one whose header cannot
   * be used, or empty if all were opened.
   */
  private Optional<DamageReport> openSegments(FileHandlePool files) throws IOException {
    if (!Files.isDirectory(folder)) {
      return Optional.empty();
    }
    List<Path> segmentFiles =
        DurableFiles.list(folder).stream().filter(LogFileChecker::isSegment).toList();
    for (int i = 0; i < segmentFiles.size(); i++) {
      Path file = segmentFiles.get(i);
      if (i + 1 < segmentFiles.size()
          && SegmentFiles.firstSequenceNrOf(segmentFiles.get(i + 1)) - 1
              <= checkpoint.deletedSequenceNr()) {
        // The segment has only deleted entries. A crash left it behind, and the next start
        // removes it.
        continue;
      }
      ByteBuffer bytes = SegmentHeader.readBytes(file);
      long size = Files.size(file);
      Optional<SegmentHeader> header = SegmentHeader.decodeOrReconstruct(file, bytes, size);
      if (header.isEmpty()) {
        boolean newer = SegmentHeader.isNewerFormat(bytes);
        DamageReport.Kind kind =
            newer ? DamageReport.Kind.NEWER_FORMAT : DamageReport.Kind.UNREADABLE;
        String description = newer ? "a segment of a newer version" : "unreadable segment header";
        return Optional.of(
            new DamageReport(
                file, 0, Math.max(1, SegmentFiles.firstSequenceNrOf(file)), description, kind));
      }
      segments.add(new Segment(files, file, header.get(), size));
    }
    return Optional.empty();
  }

  /**
   * Checks a log whose oldest segment is missing. That is damage if the missing entries had been
   * flushed. Otherwise, all remaining segments count as an unfinished write.
   */
  private LogCheckResult checkWithoutFirstSegment() throws IOException {
    lastValidSegmentIndex = 0;
    validEndPosition = SegmentHeader.SIZE;
    scanBeyondLastValid();
    if (durableSequenceNr > checkpoint.deletedSequenceNr()) {
      return buildResult(
          0,
          new DamageReport(
              segments.get(0).file,
              0,
              checkpoint.deletedSequenceNr() + 1,
              "the previous segment is missing"));
    }
    return buildResult(segments.stream().mapToLong(Segment::allocatedBytes).sum(), null);
  }

  /** Reads entries from the first segment on while they are valid and in sequence. */
  private void scan() throws IOException {
    highestSequenceNr = segments.get(0).header.previousSequenceNr();
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      durableSequenceNr = Math.max(durableSequenceNr, segment.header.durableSequenceNr());
      if (segment.header.previousSequenceNr() != highestSequenceNr) {
        return;
      }
      lastValidSegmentIndex = i;
      validEndPosition = SegmentHeader.SIZE;
      scan(segment);
    }
  }

  /**
   * Reads one segment's entries while they are valid and in sequence, and passes each complete
   * atomic write to the visitor.
   */
  private void scan(Segment segment) throws IOException {
    EntryCursor cursor = new EntryCursor(segment, SegmentHeader.SIZE, segment.allocatedBytes());
    long previousSequenceNr = highestSequenceNr;
    long reportedPosition = 0;
    while (cursor.advance()
        && cursor.previousSequenceNr() == previousSequenceNr
        && cursor.sequenceNr() > previousSequenceNr) {
      previousSequenceNr = cursor.sequenceNr();
      durableSequenceNr = Math.max(durableSequenceNr, cursor.durableSequenceNr());
      pendingEntries.add(new PendingEntry(cursor.entry(), segment.file, cursor.entryPosition()));
      if (!cursor.continuesAtomicWrite()) {
        highestSequenceNr = previousSequenceNr;
        validEndPosition = cursor.position();
        visitPendingEntries();
      }
      onBytesRead.accept(cursor.position() - reportedPosition);
      reportedPosition = cursor.position();
    }
    invalidSequenceNr = previousSequenceNr + 1;
    invalidPosition = reportedPosition == 0 ? SegmentHeader.SIZE : reportedPosition;
    pendingEntries.clear();
    onBytesRead.accept(segment.allocatedBytes() - reportedPosition);
  }

  /**
   * Passes the entries of an atomic write that has been read completely to the visitor, except
   * those that are deleted or were visited before.
   */
  private void visitPendingEntries() throws IOException {
    for (PendingEntry each : pendingEntries) {
      long sequenceNr = each.entry.sequenceNr();
      if (sequenceNr > checkpoint.deletedSequenceNr()) {
        entryCount++;
        if (sequenceNr > lastVisitedSequenceNr) {
          visitor.visit(each.entry, each.file, each.position);
          lastVisitedSequenceNr = sequenceNr;
        }
      }
    }
    pendingEntries.clear();
  }

  /**
   * Searches for readable entries after the point where the scan stopped, and returns their number.
   * Each entry records how far the log had been flushed, so they can prove that the gap is damage.
   */
  private long scanBeyondLastValid() throws IOException {
    long readableEntries = 0;
    for (int i = lastValidSegmentIndex; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long from = i == lastValidSegmentIndex ? validEndPosition : SegmentHeader.SIZE;
      durableSequenceNr = Math.max(durableSequenceNr, segment.header.durableSequenceNr());
      EntryCursor cursor = new EntryCursor(segment, from, segment.allocatedBytes());
      while (cursor.advanceSkippingDamage()) {
        durableSequenceNr = Math.max(durableSequenceNr, cursor.durableSequenceNr());
        readableEntries++;
      }
    }
    return readableEntries;
  }

  /** Returns how many bytes after the last complete atomic write a recovery would truncate. */
  private long countUnfinishedBytes() throws IOException {
    Segment last = segments.get(lastValidSegmentIndex);
    long bytes = last.hasDataAfter(validEndPosition) ? last.allocatedBytes() - validEndPosition : 0;
    for (Segment unreachable : segments.subList(lastValidSegmentIndex + 1, segments.size())) {
      bytes += unreachable.allocatedBytes();
    }
    return bytes;
  }
}
