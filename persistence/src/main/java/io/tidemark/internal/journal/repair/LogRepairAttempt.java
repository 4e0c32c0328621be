package io.tidemark.internal.journal.repair;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.files.LogFolderNames;
import io.tidemark.internal.journal.log.SegmentLog;
import io.tidemark.internal.journal.segment.DamagedSegment;
import io.tidemark.internal.journal.segment.EntryCursor;
import io.tidemark.internal.journal.segment.RepairedSegment;
import io.tidemark.internal.journal.segment.SegmentFiles;
import io.tidemark.internal.journal.segment.SegmentHeader;
import io.tidemark.internal.journal.segment.StoredEntry;
import io.tidemark.internal.journal.snapshot.SnapshotFiles;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.repair.LostCleanedEvent;
import io.tidemark.internal.log.repair.LostEvents;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;

/**
 * Repairs the damaged segment files of one replica's log, which can usually stay in use meanwhile.
 * It checks the segments in order, copies the readable entries of a damaged one into a new file
 * ({@link RepairedSegment}), and rebuilds the lost entries from other replicas' record batches.
 *
 * <p>The caller drives the repair in steps. Each step reads about one segment, and returns early if
 * the caller has to fetch batches. This class is not thread-safe.
 *
 * <p>Invariant: a damaged file is deleted only after a replacement with all its readable entries
 * has been flushed.
 */
final class LogRepairAttempt implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(LogRepairAttempt.class);

  /** What the repair has learned from the events so far, and needs to rebuild lost ones. */
  private static final class ReplayState {
    private LogState state;
    private long nextOffset;
    private long highWatermark;

    /**
     * The writer UUID of the last event, which replacement events reuse. With a new UUID, Akka's
     * replay filter would drop the original writer's later events.
     */
    private String writer = "repair";

    ReplayState(LogState state) { this.state = state; }

/** Updates this state with the log's next readable or rebuilt event. */
void pass(StoredEntry entry) {
      LogEvent event = LogStateRecovery.eventIn(entry.payload());
      if (entry.sequenceNr() == state.sequenceNr() + 1) {
        state = state.apply(event);
      }
      for (RecordBatch batch : LostEvents.liveBatches(state, entry.sequenceNr(), event)) {
        nextOffset = batch.nextOffset();
      }
      if (event instanceof LogEvent.BatchesAppended appended) {
        highWatermark = appended.highWatermark();
      }
      writer = entry.writerUuid();
    }

    ReplayState copy() {
      ReplayState copy = new ReplayState(state);
      copy.nextOffset = nextOffset;
      copy.highWatermark = highWatermark;
      copy.writer = writer;
      return copy;
    }
  }

  /**
 * The repair of one damaged segment.
 *
 * @param replacement the new segment that is being written
 * @param replayedIfSkipped the replay state after the damaged segment, from which to continue if the segment cannot be repaired
 */
private record SegmentRepair(RepairedSegment replacement, ReplayState replayedIfSkipped) {}

private final FileHandlePool files = new FileHandlePool(2);
  private final SegmentLog log;
  private final RepairBaseState base;
  private ReplayState replayed;

  /** The last sequence number that has been checked or repaired; −1 before the first step. */
  private long checkedUpTo = -1;

  /** The segment repair in progress, or null between segments. */
private @Nullable SegmentRepair currentRepair;

/** The cursor at the damaged segment's next entry to copy, or null if no readable entry is left. */
private @Nullable EntryCursor source;

/** The current segment's latest run of lost events, or null if none has been found yet. */
private @Nullable LostEvents lost;

/** The lost event with compacted batches that is being rebuilt, or null if there is none. */
private @Nullable LostCleanedEvent lostCleaned;

  /** Whether a damaged segment was skipped because no replica supplied its compacted batches. */
  private boolean lacksCleaned;

  

  LogRepairAttempt(SegmentLog log, RepairBaseState base) {
    this.log = log;
    this.base = base;
    this.replayed = new ReplayState(base.state());
  }

  /**
   * Checks or repairs about one segment, and returns what the caller must do next. If the last step requested batches and none are supplied, the damaged segment is left as it is.
   *
   * @param supplied another replica's batches for the range that the last step reported as missing
   * @param isStopped whether no actor uses the log until the attempt ends
   */
  RepairProgress step(ReplacementBatches supplied, boolean isStopped) throws IOException {
    List<RecordBatch> batches = supplied.batches();
    try {
      if (checkedUpTo < 0) {
        return begin();
      }
      SegmentRepair repair = currentRepair;
if (repair != null) {
if (!batches.isEmpty()) {
if (lostCleaned != null) { return addCleaned(repair, lostCleaned, supplied, isStopped); }
return addBatches(repair.replacement(), batches);
}
// No replica has supplied the batches. Skip this segment, so that later ones are repaired.
lacksCleaned |= lostCleaned != null;
replayed = repair.replayedIfSkipped();
endCopy(repair.replacement());
}
RepairProgress progress = checkNext();
if (lacksCleaned && progress instanceof RepairProgress.Finished) {
return new RepairProgress.Impossible("no replica that is compacted as far supplied its records");
}
return progress;
} catch (IllegalStateException e) {
// An event does not fit the replayed state, so the content of lost events cannot be inferred.
return new RepairProgress.Impossible(String.valueOf(e.getMessage())); } }

/** Uses another replica's batches to rebuild lost events, and continues copying the segment. */
private RepairProgress addBatches(RepairedSegment repaired, List<RecordBatch> batches) throws IOException {
if (batches.get(0).baseOffset() < replayed.nextOffset) { return new RepairProgress.Impossible("another replica has merged the lost batches"); }
requireNonNull(lost, "batches are requested only for lost events").add(batches);
return copy(repaired);
}

  /** Uses another replica's batches to rebuild a lost event that compaction wrote, and continues copying the segment. If that replica has compacted further, the log's state must change, which requires its actor to be stopped. */
private RepairProgress addCleaned(SegmentRepair repair, LostCleanedEvent lostEvent, ReplacementBatches supplied, boolean isStopped) throws IOException {
if (!lostEvent.add(supplied)) { return new RepairProgress.Rejected(); }
if (lostEvent.log() != replayed.state) {
if (!isStopped) { return new RepairProgress.NeedsStop(); }
replayed.state = lostEvent.log();
base.replace(replayed.state);
ReplayState replayedIfSkipped = repair.replayedIfSkipped();
if (replayedIfSkipped.state.sequenceNr() == replayed.state.sequenceNr()) { replayedIfSkipped.state = replayed.state; }
}
return copy(repair.replacement());
}

  /** Runs the first step, which rewrites the log's checkpoint file and replaces damaged snapshots. */
  private RepairProgress begin() throws IOException {
    if (base.deleted() > base.state().sequenceNr()) {
      return new RepairProgress.Impossible("no readable snapshot covers its deleted events");
    }
    base.restoreMarksAndSnapshots();
    checkedUpTo = base.deleted();
    return new RepairProgress.Advanced();
  }

  /** Verifies the next segment, and starts to write a replacement if it is damaged or missing. */
  private RepairProgress checkNext() throws IOException {
    boolean isOpen = log.isOpen();
    // Read the end before listing the files. Otherwise, events in a segment that is created in
    // between would appear to be lost.
    long end = isOpen ? log.acknowledged() : base.durable();
    checkedUpTo = Math.max(checkedUpTo, log.deleted());
    Path file = null;
    long first = checkedUpTo + 1;
    long last = Long.MAX_VALUE;
    for (Path each : DamagedSegment.filesIn(log.folder())) {
      long begin = SegmentFiles.firstSequenceNrIn(each);
      if (begin > checkedUpTo + 1) {
        last = begin - 1;
        break;
      }
      file = each;
      first = begin;
    }
    boolean isLast = last == Long.MAX_VALUE;
    DamagedSegment segment = file == null ? null : DamagedSegment.open(files, file);
    ReplayState before = replayed.copy();
    long expected = first;
    boolean hasGap = false;
    EntryCursor cursor = segment == null ? null : segment.cursorAt(SegmentHeader.SIZE);
    long upTo = isLast && isOpen ? end : last;
    while (cursor != null && expected <= upTo && cursor.search()) {
      hasGap |= cursor.sequenceNr() != expected;
      expected = cursor.sequenceNr() + 1;
      replayed.pass(cursor.entry());
    }
    if (isLast) {
// A log that cannot be opened may have readable entries beyond its last known end.
last = isOpen ? end : Math.max(end, expected - 1);
}
    if (last <= checkedUpTo) {
      return new RepairProgress.Finished();
    }
    long deleted = Math.max(base.deleted(), log.deleted());
    if ((first <= checkedUpTo && checkedUpTo > deleted) || deleted > before.state.sequenceNr()) {
      // The replayed state lacks events before this segment, so it cannot tell what was lost.
      throw new IOException("files were deleted during the repair");
    }
    if (segment != null && !hasGap && expected > last && !segment.isFaulty()) {
      checkedUpTo = last;
      return isLast ? new RepairProgress.Finished() : new RepairProgress.Advanced();
    }
    ReplayState replayedIfSkipped = replayed;
replayed = before;
if (isLast && isOpen) { last = sealedEndAfter(first); }
return beginCopy(file, first, last, replayedIfSkipped);
  }

  /**
   * Closes the log's last segment for writes, and returns the last sequence number of the segment that begins
   * at {@code first}. The log may have started further segments since its files were listed.
   */
  private long sealedEndAfter(long first) throws IOException {
    long end = log.seal();
    for (Path file : DamagedSegment.filesIn(log.folder())) {
      long begin = SegmentFiles.firstSequenceNrIn(file);
      if (begin > first) { end = Math.min(end, begin - 1); }
    }
    return end;
  }

  /**
   * Creates the replacement segment for a range of sequence numbers, and starts to fill it.
   *
   * @param file the damaged segment file, or null if it is missing
   * @param replayedIfSkipped the state from which to continue if the segment cannot be repaired
   */
  private RepairProgress beginCopy(@Nullable Path file, long first, long last, ReplayState replayedIfSkipped) throws IOException {
    base.save();
    LogFolderNames.create(log.folder(), log.persistenceId);
    RepairedSegment repaired = new RepairedSegment(log.folder(), first, last);
currentRepair = new SegmentRepair(repaired, replayedIfSkipped);
if (file != null) { advanceSource(DamagedSegment.open(files, file).cursorAt(SegmentHeader.SIZE)); }
return copy(repaired);
}

/** Moves on to the damaged segment's next readable entry, if there is one. */
private void advanceSource(EntryCursor cursor) throws IOException {
boolean hasEntry = cursor.search();
source = hasEntry ? cursor : null;
}

  /** Fills the replacement segment with readable and rebuilt entries, and swaps it in once it is complete. Returns early if batches from another replica are needed. */
  private RepairProgress copy(RepairedSegment repaired) throws IOException {
    while (repaired.next() <= repaired.last()) {
      long cleaned = replayed.state.cleaning().firstEventFrom(repaired.next());
      if (lostCleaned != null) {
        if (lostCleaned.missing() != null) {
          return new RepairProgress.NeedsRecords(lostCleaned.missing());
        }
        append(repaired, entryOf(repaired.next(), lostCleaned.replacement(System.currentTimeMillis())));
        lostCleaned = null;
      } else if (lost != null && !lost.isReplaced()) {
        LogEvent event = lost.next(replayed.highWatermark);
        if (event == null) {
          return new RepairProgress.NeedsRecords(lost.missing());
        }
        append(repaired, entryOf(repaired.next(), event));
      } else if (source != null && source.sequenceNr() == repaired.next()) {
        append(repaired, source.entry()); advanceSource(source);
      } else if (cleaned == repaired.next()) {
        lostCleaned = new LostCleanedEvent(replayed.state, cleaned);
      } else {
        long readable = source != null ? source.sequenceNr() : Long.MAX_VALUE;
        long last = Math.min(repaired.last(), Math.min(cleaned, readable) - 1);
        lost = lostEvents(repaired.next(), last);
        if (lost == null) {
          return new RepairProgress.Impossible(
              "its events %s to %s had unknown or compacted records"
                  .formatted(repaired.next(), last));
        }
      }
    }
    repaired.force();
    log.replace(repaired);
    LOG.debug(
        "Repaired the segment of [{}] that ends at event {}", log.persistenceId, repaired.last());
    endCopy(repaired);
    return new RepairProgress.Advanced();
  }

  private void append(RepairedSegment repaired, StoredEntry entry) throws IOException {
    repaired.append(entry);
    replayed.pass(entry);
  }

  /** Serializes a rebuilt event as a journal entry. */
  private StoredEntry entryOf(long sequenceNr, LogEvent event) {
    SnapshotFiles.Content content = LogStateRecovery.contentOf(event);
    return new StoredEntry(sequenceNr,
        System.currentTimeMillis(),
        content.serializerId(),
        content.manifest(),
        "",
        replayed.writer,
        ByteBuffer.wrap(content.payload()));
  }

  /**
   * Plans the replacement of lost events, or returns null if their batches cannot be determined.
   */
  private @Nullable LostEvents lostEvents(long first, long last) throws IOException {
    LogState state = replayed.state;
    long known = state.sequenceNr();
    if (first <= known) {
      long upTo = Math.min(last, known);
      return LostEvents.within(state, first, upTo, replayed.nextOffset, firstBatchIn(upTo, known));
    }
    // If the state still needs deleted events, a lost event may have advanced the log's start, and
    // fetched batches cannot replace such an event.
    if (first != known + 1 || state.firstLiveSequenceNr() <= base.deleted()) { return null; }
return LostEvents.following(state, last, firstBatchIn(last, Long.MAX_VALUE));
  }

  /**
   * Returns the first readable, untruncated batch in the events above {@code after} and up to
   * {@code upTo}, or null if there is none.
   */
  private @Nullable RecordBatch firstBatchIn(long after, long upTo) throws IOException {
    List<Path> all = DamagedSegment.filesIn(log.folder());
    for (int i = 0; i < all.size() && after < upTo; i++) {
      if (i + 1 < all.size() && SegmentFiles.firstSequenceNrIn(all.get(i + 1)) <= after + 1) {
        continue;
      }
      long position = SegmentHeader.SIZE;
if (source != null && SegmentFiles.firstSequenceNrIn(all.get(i)) <= after) {
// This is the segment being repaired, whose next readable entry is already known.
position = source.entryAt();
}
EntryCursor cursor = DamagedSegment.open(files, all.get(i)).cursorAt(position);
      while (cursor.search()) {
        long sequenceNr = cursor.sequenceNr();
        if (sequenceNr > upTo) {
          return null;
        }
        List<RecordBatch> live =
            LostEvents.liveBatches(
                replayed.state, sequenceNr, LogStateRecovery.eventIn(cursor.payload()));
        if (sequenceNr > after && !live.isEmpty()) {
          return live.get(0);
        }
      }
    }
    return null;
  }

  /** Moves past a segment that has been repaired or skipped, and closes its files. */
  private void endCopy(RepairedSegment repaired) throws IOException {
    checkedUpTo = repaired.last();
    lost = null;
    lostCleaned = null;
    source = null;
    close();
  }

  @Override
  public void close() throws IOException {
    files.close();
    SegmentRepair repair = currentRepair; currentRepair = null; if (repair != null) { repair.replacement().close();
    }
  }
}
