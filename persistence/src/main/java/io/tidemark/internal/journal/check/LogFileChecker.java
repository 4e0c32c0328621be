package io.tidemark.internal.journal.check;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.log.DamagedLogException;
import io.tidemark.internal.journal.log.LogCheckpoint;
import io.tidemark.internal.journal.log.LogRecovery;
import io.tidemark.internal.journal.segment.EntryCursor;
import io.tidemark.internal.journal.segment.Segment;
import io.tidemark.internal.journal.segment.SegmentFiles;
import io.tidemark.internal.journal.segment.SegmentHeader;
import io.tidemark.internal.journal.segment.StoredEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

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

  private static final int OPEN_FILES = 2;

  /** An entry that is withheld from the visitor until its atomic write has been read completely. */
  private record Pending(StoredEntry entry, Path file, long position) {}

  private final Path folder;
  private final EntryVisitor visitor;
  private final LongConsumer progress;
  private final List<Segment> segments = new ArrayList<>();
  private final List<Pending> pending = new ArrayList<>();
  private LogCheckpoint checkpoint = LogCheckpoint.NONE;
  /** The highest sequence number that is known to have been flushed. */
  private long durable;
  /** The last sequence number of the last complete atomic write that was found. */
  private long highest;
  private long entries;

  /**
   * The last sequence number given to the visitor, so that a repeated check skips those entries.
   */
  private long visited;

  /** The segment in which the last complete atomic write ends, and the position there. */
  private int goodSegment;

  private long goodEnd;

  /** The sequence number and the byte position at which the scan found no further valid entry. */
  private long badSequenceNr;

  private long badAt;

  LogFileChecker(Path folder, EntryVisitor visitor, LongConsumer progress) {
    this.folder = folder;
    this.visitor = visitor;
    this.progress = progress;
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
    pending.clear();
    checkpoint = LogCheckpoint.NONE;
    durable = 0;
    highest = 0;
    entries = 0;
    try (FileHandlePool files = new FileHandlePool(OPEN_FILES)) {
      return check(files);
    }
  }

  private LogCheckResult check(FileHandlePool files) throws IOException {
    try {
      checkpoint = LogCheckpoint.read("", folder);
    } catch (DamagedLogException e) {
      return result(0, new DamageReport(e.file(), 0, 1, "marks file is unreadable"));
    }
    durable = checkpoint.durable();
    highest = checkpoint.durable();
    Optional<DamageReport> missing = openSegments(files);
    if (missing.isPresent()) {
      return result(0, missing.get());
    }
    if (segments.isEmpty()) {
      if (durable > checkpoint.deleted()) {
return result(0, new DamageReport(folder, 0, checkpoint.deleted() + 1, "segments are missing"));
}
return result(0, null);
    }
    if (segments.get(0).header.previousSequenceNr() > checkpoint.deleted()) {
      return withoutBeginning();
    }
    scan();
    long laterEntries = scanBeyondLastValid();
    if (highest < checkpoint.deleted() && durable <= checkpoint.deleted()) {
      // After a power loss, segments of a completely deleted log can reappear.
      highest = checkpoint.durable();
      return result(0, null);
    }
    if (highest < durable && hasGrown()) {
      durable = highest;
    }
    if (highest < durable) {
      return result(
          0,
          new DamageReport(
              segments.get(goodSegment).file,
              badAt,
              badSequenceNr,
              "unreadable entry that was flushed to disk; %s later entries are readable"
                  .formatted(laterEntries)));
    }
    return result(unfinished(), null);
  }

  /** Returns whether the entry at which the scan stopped has become readable, because a running node has written it since. */
  private boolean hasGrown() throws IOException {
    Segment segment = segments.get(goodSegment);
    EntryCursor cursor = new EntryCursor(segment, badAt, segment.allocated());
    return cursor.advance()
        && cursor.previousSequenceNr() == badSequenceNr - 1
        && cursor.sequenceNr() >= badSequenceNr;
  }

  /** Builds the result of the check from what the scan has found so far. */
  private LogCheckResult result(long unfinished, @Nullable DamageReport damage) {
    long bytes = segments.stream().mapToLong(Segment::allocated).sum();
    return new LogCheckResult(
        checkpoint.deleted(),
        highest,
        durable,
        entries,
        segments.size(),
        bytes,
        unfinished,
        0,
        Optional.ofNullable(damage));
  }

  /** Opens the log's segment files in order. Returns a report for the first one whose header cannot be used, or empty if all were opened. */
  private Optional<DamageReport> openSegments(FileHandlePool files) throws IOException {
    if (!Files.isDirectory(folder)) {
      return Optional.empty();
    }
    List<Path> found =
        DurableFiles.list(folder).stream().filter(LogFileChecker::isSegment).toList();
    for (int i = 0; i < found.size(); i++) {
      Path file = found.get(i);
      if (i + 1 < found.size()
          && SegmentFiles.firstSequenceNrIn(found.get(i + 1)) - 1 <= checkpoint.deleted()) {
        // The segment has only deleted entries. A crash left it behind, and the next start
        // removes it.
        continue;
      }
      ByteBuffer bytes = SegmentHeader.bytesIn(file);
      long size = Files.size(file);
      Optional<SegmentHeader> header = SegmentHeader.of(file, bytes, size);
      if (header.isEmpty()) {
        boolean newer = SegmentHeader.isNewer(bytes);
        DamageReport.Kind kind =
            newer ? DamageReport.Kind.NEWER_FORMAT : DamageReport.Kind.UNREADABLE;
        String what = newer ? "a segment of a newer version" : "unreadable segment header";
        return Optional.of(
            new DamageReport(
                file, 0, Math.max(1, SegmentFiles.firstSequenceNrIn(file)), what, kind));
      }
      segments.add(new Segment(files, file, header.get(), size));
    }
    return Optional.empty();
  }

  /** Checks a log whose oldest segment is missing. That is damage if the missing entries had been flushed. Otherwise, all remaining segments count as an unfinished write. */
  private LogCheckResult withoutBeginning() throws IOException {
    goodSegment = 0;
    goodEnd = SegmentHeader.SIZE;
    scanBeyondLastValid();
    if (durable > checkpoint.deleted()) {
return result(0, new DamageReport(segments.get(0).file, 0, checkpoint.deleted() + 1, "the previous segment is missing"));
}
return result(segments.stream().mapToLong(Segment::allocated).sum(), null);
  }

  /** Reads entries from the first segment on while they are valid and in sequence. */
  private void scan() throws IOException {
    highest = segments.get(0).header.previousSequenceNr();
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      durable = Math.max(durable, segment.header.durableSequenceNr());
      if (segment.header.previousSequenceNr() != highest) {
        return;
      }
      goodSegment = i;
      goodEnd = SegmentHeader.SIZE;
      scan(segment);
    }
  }

  /** Reads one segment's entries while they are valid and in sequence, and passes each complete atomic write to the visitor. */
  private void scan(Segment segment) throws IOException {
    EntryCursor cursor = new EntryCursor(segment, SegmentHeader.SIZE, segment.allocated());
    long previous = highest;
    long reportedPosition = 0;
    while (cursor.advance()
        && cursor.previousSequenceNr() == previous
        && cursor.sequenceNr() > previous) {
      previous = cursor.sequenceNr();
      durable = Math.max(durable, cursor.durableSequenceNr());
      pending.add(new Pending(cursor.entry(), segment.file, cursor.entryAt()));
      if (!cursor.continues()) {
        highest = previous;
        goodEnd = cursor.position();
        visitPending();
      }
      progress.accept(cursor.position() - reportedPosition);
      reportedPosition = cursor.position();
    }
    badSequenceNr = previous + 1;
    badAt = reportedPosition == 0 ? SegmentHeader.SIZE : reportedPosition;
    pending.clear();
    progress.accept(segment.allocated() - reportedPosition);
  }

  /** Passes the entries of an atomic write that has been read completely to the visitor, except those that are deleted or were visited before. */
  private void visitPending() throws IOException {
    for (Pending each : pending) {
      long sequenceNr = each.entry.sequenceNr();
      if (sequenceNr > checkpoint.deleted()) {
        entries++;
        if (sequenceNr > visited) {
          visitor.entry(each.entry, each.file, each.position);
          visited = sequenceNr;
        }
      }
    }
    pending.clear();
  }

  /** Searches for readable entries after the point where the scan stopped, and returns their number. Each entry records how far the log had been flushed, so they can prove that the gap is damage. */
  private long scanBeyondLastValid() throws IOException {
    long found = 0;
    for (int i = goodSegment; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      long from = i == goodSegment ? goodEnd : SegmentHeader.SIZE;
      durable = Math.max(durable, segment.header.durableSequenceNr());
      EntryCursor cursor = new EntryCursor(segment, from, segment.allocated());
      while (cursor.search()) {
        durable = Math.max(durable, cursor.durableSequenceNr());
        found++;
      }
    }
    return found;
  }

  /** Returns how many bytes after the last complete atomic write a recovery would truncate. */
  private long unfinished() throws IOException {
    Segment last = segments.get(goodSegment);
    long bytes = last.hasBytesBehind(goodEnd) ? last.allocated() - goodEnd : 0;
    for (Segment unreachable : segments.subList(goodSegment + 1, segments.size())) {
      bytes += unreachable.allocated();
    }
    return bytes;
  }
}
