package io.tidemark.internal.storage.repair;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.repair.LostCompactedEvent;
import io.tidemark.internal.log.repair.LostEvents;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.RepairedSegment;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.StoredEntry;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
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
    private String writerUuid = "repair";

    ReplayState(LogState state) {
      this.state = state;
    }

    /** Updates this state with the log's next readable or rebuilt event. */
    void apply(StoredEntry entry) {
      LogEvent event = LogStateRecovery.decodeEvent(entry.payload());
      if (entry.sequenceNr() == state.sequenceNr() + 1) {
        state = state.apply(event);
      }
      for (RecordBatch batch : LostEvents.liveBatches(state, entry.sequenceNr(), event)) {
        nextOffset = batch.nextOffset();
      }
      if (event instanceof LogEvent.BatchesAppended appended) {
        highWatermark = appended.highWatermark();
      }
      writerUuid = entry.writerUuid();
    }

    ReplayState copy() {
      ReplayState copy = new ReplayState(state);
      copy.nextOffset = nextOffset;
      copy.highWatermark = highWatermark;
      copy.writerUuid = writerUuid;
      return copy;
    }
  }

  /**
   * The repair of one damaged segment.
   *
   * @param replacement the new segment that is being written
   * @param replayedIfSkipped the replay state after the damaged segment, from which to continue if
   *     the segment cannot be repaired
   */
  private record SegmentRepair(RepairedSegment replacement, ReplayState replayedIfSkipped) {}

  private final FileHandlePool files = new FileHandlePool(2);
  private final SegmentLog log;
  private final RepairBaseState base;
  private final LongSupplier agreedTimeMs;
  private ReplayState replayed;

  /** The last sequence number that has been checked or repaired; −1 before the first step. */
  private long checkedSequenceNr = -1;

  /** The segment repair in progress, or null between segments. */
  private @Nullable SegmentRepair currentRepair;

  /**
   * The cursor at the damaged segment's next entry to copy, or null if no readable entry is left.
   */
  private @Nullable EntryCursor source;

  /** The current segment's latest run of lost events, or null if none has been found yet. */
  private @Nullable LostEvents lostEvents;

  /** The lost event with compacted batches that is being rebuilt, or null if there is none. */
  private @Nullable LostCompactedEvent lostCompactedEvent;

  /** Whether a damaged segment was skipped because no replica supplied its compacted batches. */
  private boolean lacksCompactedBatches;

  LogRepairAttempt(SegmentLog log, RepairBaseState base, LongSupplier agreedTimeMs) {
    this.log = log;
    this.agreedTimeMs = agreedTimeMs;
    this.base = base;
    this.replayed = new ReplayState(base.state());
  }

  /**
   * Checks or repairs about one segment, and returns what the caller must do next. If the last step
   * requested batches and none are supplied, the damaged segment is left as it is.
   *
   * @param supplied another replica's batches for the range that the last step reported as missing
   * @param isReplicaStopped whether no actor uses the log until the attempt ends
   */
  RepairProgress runStep(ReplacementBatches supplied, boolean isReplicaStopped) throws IOException {
    List<RecordBatch> batches = supplied.batches();
    try {
      if (checkedSequenceNr < 0) {
        return begin();
      }
      SegmentRepair repair = currentRepair;
      if (repair != null) {
        if (!batches.isEmpty()) {
          if (lostCompactedEvent != null) {
            return addCompactedBatches(repair, lostCompactedEvent, supplied, isReplicaStopped);
          }
          return addBatches(repair.replacement(), batches);
        }
        // No replica has supplied the batches. Skip this segment, so that later ones are repaired.
        lacksCompactedBatches |= lostCompactedEvent != null;
        replayed = repair.replayedIfSkipped();
        finishSegmentRepair(repair.replacement());
      }
      RepairProgress progress = checkNextSegment();
      if (lacksCompactedBatches && progress instanceof RepairProgress.Finished) {
        return new RepairProgress.Impossible(
            "no replica that is compacted as far supplied its records");
      }
      return progress;
    } catch (IllegalStateException e) {
      // An event does not fit the replayed state, so the content of lost events cannot be inferred.
      return new RepairProgress.Impossible(String.valueOf(e.getMessage()));
    }
  }

  /** Uses another replica's batches to rebuild lost events, and continues copying the segment. */
  private RepairProgress addBatches(RepairedSegment repaired, List<RecordBatch> batches)
      throws IOException {
    if (batches.get(0).baseOffset() < replayed.nextOffset) {
      return new RepairProgress.Impossible("another replica has merged the lost batches");
    }
    requireNonNull(lostEvents, "batches are requested only for lost events").add(batches);
    return continueSegmentRepair(repaired);
  }

  /**
   * Uses another replica's batches to rebuild a lost event that compaction wrote, and continues
   * copying the segment. If that replica has compacted further, the log's state must change, which
   * requires its actor to be stopped.
   */
  private RepairProgress addCompactedBatches(
      SegmentRepair repair,
      LostCompactedEvent lostEvent,
      ReplacementBatches supplied,
      boolean isReplicaStopped)
      throws IOException {
    if (!lostEvent.add(supplied)) {
      return new RepairProgress.Rejected();
    }
    if (lostEvent.log() != replayed.state) {
      if (!isReplicaStopped) {
        return new RepairProgress.NeedsStop();
      }
      replayed.state = lostEvent.log();
      base.replaceState(replayed.state);
      ReplayState replayedIfSkipped = repair.replayedIfSkipped();
      if (replayedIfSkipped.state.sequenceNr() == replayed.state.sequenceNr()) {
        replayedIfSkipped.state = replayed.state;
      }
    }
    return continueSegmentRepair(repair.replacement());
  }

  /**
   * Runs the first step, which rewrites the log's checkpoint file and replaces damaged snapshots.
   */
  private RepairProgress begin() throws IOException {
    if (base.deletedSequenceNr() > base.state().sequenceNr()) {
      return new RepairProgress.Impossible("no readable snapshot covers its deleted events");
    }
    base.restoreCheckpointAndSnapshots();
    checkedSequenceNr = base.deletedSequenceNr();
    return new RepairProgress.Advanced();
  }

  /** Verifies the next segment, and starts to write a replacement if it is damaged or missing. */
  private RepairProgress checkNextSegment() throws IOException {
    boolean isOpen = log.isOpen();
    // Read the end before listing the files. Otherwise, events in a segment that is created in
    // between would appear to be lost.
    long endSequenceNr = isOpen ? log.acknowledgedSequenceNr() : base.durableSequenceNr();
    checkedSequenceNr = Math.max(checkedSequenceNr, log.deletedSequenceNr());
    Path file = null;
    long firstSequenceNr = checkedSequenceNr + 1;
    long lastSequenceNr = Long.MAX_VALUE;
    for (Path candidate : DamagedSegment.listFiles(log.folder())) {
      long segmentStart = SegmentFiles.firstSequenceNrOf(candidate);
      if (segmentStart > checkedSequenceNr + 1) {
        lastSequenceNr = segmentStart - 1;
        break;
      }
      file = candidate;
      firstSequenceNr = segmentStart;
    }
    boolean isLastSegment = lastSequenceNr == Long.MAX_VALUE;
    DamagedSegment segment = file == null ? null : DamagedSegment.open(files, file);
    ReplayState replayedBefore = replayed.copy();
    long expectedSequenceNr = firstSequenceNr;
    boolean hasGap = false;
    EntryCursor cursor = segment == null ? null : segment.cursorAt(SegmentHeader.SIZE);
    long toSequenceNr = isLastSegment && isOpen ? endSequenceNr : lastSequenceNr;
    while (cursor != null && expectedSequenceNr <= toSequenceNr && cursor.advanceSkippingDamage()) {
      hasGap |= cursor.sequenceNr() != expectedSequenceNr;
      expectedSequenceNr = cursor.sequenceNr() + 1;
      replayed.apply(cursor.entry());
    }
    if (isLastSegment) {
      // A log that cannot be opened may have readable entries beyond its last known end.
      lastSequenceNr = isOpen ? endSequenceNr : Math.max(endSequenceNr, expectedSequenceNr - 1);
    }
    if (lastSequenceNr <= checkedSequenceNr) {
      return new RepairProgress.Finished();
    }
    long deletedSequenceNr = Math.max(base.deletedSequenceNr(), log.deletedSequenceNr());
    if ((firstSequenceNr <= checkedSequenceNr && checkedSequenceNr > deletedSequenceNr)
        || deletedSequenceNr > replayedBefore.state.sequenceNr()) {
      // The replayed state lacks events before this segment, so it cannot tell what was lost.
      throw new IOException("files were deleted during the repair");
    }
    if (segment != null && !hasGap && expectedSequenceNr > lastSequenceNr && !segment.isFaulty()) {
      checkedSequenceNr = lastSequenceNr;
      return isLastSegment ? new RepairProgress.Finished() : new RepairProgress.Advanced();
    }
    ReplayState replayedIfSkipped = replayed;
    replayed = replayedBefore;
    if (isLastSegment && isOpen) {
      lastSequenceNr = sealAndFindSegmentEnd(firstSequenceNr);
    }
    return startSegmentRepair(file, firstSequenceNr, lastSequenceNr, replayedIfSkipped);
  }

  /**
   * Closes the log's last segment for writes, and returns the last sequence number of the segment
   * that begins at {@code firstSequenceNr}. The log may have started further segments since its
   * files were listed.
   */
  private long sealAndFindSegmentEnd(long firstSequenceNr) throws IOException {
    long endSequenceNr = log.sealLastSegment();
    for (Path file : DamagedSegment.listFiles(log.folder())) {
      long segmentStart = SegmentFiles.firstSequenceNrOf(file);
      if (segmentStart > firstSequenceNr) {
        endSequenceNr = Math.min(endSequenceNr, segmentStart - 1);
      }
    }
    return endSequenceNr;
  }

  /**
   * Creates the replacement segment for a range of sequence numbers, and starts to fill it.
   *
   * @param file the damaged segment file, or null if it is missing
   * @param replayedIfSkipped the state from which to continue if the segment cannot be repaired
   */
  private RepairProgress startSegmentRepair(
      @Nullable Path file, long firstSequenceNr, long lastSequenceNr, ReplayState replayedIfSkipped)
      throws IOException {
    base.ensureSnapshotSaved();
    LogFolderNames.createFolder(log.folder(), log.persistenceId);
    RepairedSegment repaired = new RepairedSegment(log.folder(), firstSequenceNr, lastSequenceNr);
    currentRepair = new SegmentRepair(repaired, replayedIfSkipped);
    if (file != null) {
      advanceSource(DamagedSegment.open(files, file).cursorAt(SegmentHeader.SIZE));
    }
    return continueSegmentRepair(repaired);
  }

  /** Moves on to the damaged segment's next readable entry, if there is one. */
  private void advanceSource(EntryCursor cursor) throws IOException {
    boolean hasEntry = cursor.advanceSkippingDamage();
    source = hasEntry ? cursor : null;
  }

  /**
   * Fills the replacement segment with readable and rebuilt entries, and swaps it in once it is
   * complete. Returns early if batches from another replica are needed.
   */
  private RepairProgress continueSegmentRepair(RepairedSegment repaired) throws IOException {
    while (repaired.nextSequenceNr() <= repaired.lastSequenceNr()) {
      long nextCompactedSequenceNr =
          replayed.state.compaction().firstEventFrom(repaired.nextSequenceNr());
      if (lostCompactedEvent != null) {
        if (lostCompactedEvent.nextMissingRange() != null) {
          return new RepairProgress.NeedsRecords(lostCompactedEvent.nextMissingRange());
        }
        append(
            repaired,
            toEntry(
                repaired.nextSequenceNr(),
                lostCompactedEvent.buildReplacement(agreedTimeMs.getAsLong())));
        lostCompactedEvent = null;
      } else if (lostEvents != null && !lostEvents.isComplete()) {
        LogEvent event = lostEvents.nextReplacement(replayed.highWatermark);
        if (event == null) {
          return new RepairProgress.NeedsRecords(lostEvents.nextMissingRange());
        }
        append(repaired, toEntry(repaired.nextSequenceNr(), event));
      } else if (source != null && source.sequenceNr() == repaired.nextSequenceNr()) {
        append(repaired, source.entry());
        advanceSource(source);
      } else if (nextCompactedSequenceNr == repaired.nextSequenceNr()) {
        lostCompactedEvent = new LostCompactedEvent(replayed.state, nextCompactedSequenceNr);
      } else {
        long nextReadableSequenceNr = source != null ? source.sequenceNr() : Long.MAX_VALUE;
        long lastSequenceNr =
            Math.min(
                repaired.lastSequenceNr(),
                Math.min(nextCompactedSequenceNr, nextReadableSequenceNr) - 1);
        lostEvents = planReplacement(repaired.nextSequenceNr(), lastSequenceNr);
        if (lostEvents == null) {
          return new RepairProgress.Impossible(
              "its events %s to %s had unknown or compacted records"
                  .formatted(repaired.nextSequenceNr(), lastSequenceNr));
        }
      }
    }
    repaired.finishAndFlush();
    log.replaceSegment(repaired);
    LOG.debug(
        "Repaired the segment of [{}] that ends at event {}",
        log.persistenceId,
        repaired.lastSequenceNr());
    finishSegmentRepair(repaired);
    return new RepairProgress.Advanced();
  }

  private void append(RepairedSegment repaired, StoredEntry entry) throws IOException {
    repaired.append(entry);
    replayed.apply(entry);
  }

  /** Serializes a rebuilt event as a journal entry. */
  private StoredEntry toEntry(long sequenceNr, LogEvent event) {
    SnapshotFiles.Content content = LogStateRecovery.serialize(event);
    return new StoredEntry(
        sequenceNr,
        System.currentTimeMillis(),
        content.serializerId(),
        content.manifest(),
        "",
        replayed.writerUuid,
        ByteBuffer.wrap(content.payload()));
  }

  /**
   * Plans the replacement of lost events, or returns null if their batches cannot be determined.
   */
  private @Nullable LostEvents planReplacement(long firstSequenceNr, long lastSequenceNr)
      throws IOException {
    LogState state = replayed.state;
    long stateSequenceNr = state.sequenceNr();
    if (firstSequenceNr <= stateSequenceNr) {
      long toSequenceNr = Math.min(lastSequenceNr, stateSequenceNr);
      return LostEvents.withinState(
          state,
          firstSequenceNr,
          toSequenceNr,
          replayed.nextOffset,
          findFirstBatch(toSequenceNr, stateSequenceNr));
    }
    // If the state still needs deleted events, a lost event may have advanced the log's start, and
    // fetched batches cannot replace such an event.
    if (firstSequenceNr != stateSequenceNr + 1
        || state.firstLiveSequenceNr() <= base.deletedSequenceNr()) {
      return null;
    }
    return LostEvents.afterState(
        state, lastSequenceNr, findFirstBatch(lastSequenceNr, Long.MAX_VALUE));
  }

  /**
   * Returns the first readable, untruncated batch in the events above {@code afterSequenceNr} and
   * up to {@code toSequenceNr}, or null if there is none.
   */
  private @Nullable RecordBatch findFirstBatch(long afterSequenceNr, long toSequenceNr)
      throws IOException {
    List<Path> segmentFiles = DamagedSegment.listFiles(log.folder());
    for (int i = 0; i < segmentFiles.size() && afterSequenceNr < toSequenceNr; i++) {
      if (i + 1 < segmentFiles.size()
          && SegmentFiles.firstSequenceNrOf(segmentFiles.get(i + 1)) <= afterSequenceNr + 1) {
        continue;
      }
      long position = SegmentHeader.SIZE;
      if (source != null
          && SegmentFiles.firstSequenceNrOf(segmentFiles.get(i)) <= afterSequenceNr) {
        // This is the segment being repaired, whose next readable entry is already known.
        position = source.entryPosition();
      }
      EntryCursor cursor = DamagedSegment.open(files, segmentFiles.get(i)).cursorAt(position);
      while (cursor.advanceSkippingDamage()) {
        long sequenceNr = cursor.sequenceNr();
        if (sequenceNr > toSequenceNr) {
          return null;
        }
        List<RecordBatch> live =
            LostEvents.liveBatches(
                replayed.state, sequenceNr, LogStateRecovery.decodeEvent(cursor.payload()));
        if (sequenceNr > afterSequenceNr && !live.isEmpty()) {
          return live.get(0);
        }
      }
    }
    return null;
  }

  /** Moves past a segment that has been repaired or skipped, and closes its files. */
  private void finishSegmentRepair(RepairedSegment repaired) throws IOException {
    checkedSequenceNr = repaired.lastSequenceNr();
    lostEvents = null;
    lostCompactedEvent = null;
    source = null;
    close();
  }

  @Override
  public void close() throws IOException {
    files.close();
    SegmentRepair repair = currentRepair;
    currentRepair = null;
    if (repair != null) {
      repair.replacement().close();
    }
  }
}
