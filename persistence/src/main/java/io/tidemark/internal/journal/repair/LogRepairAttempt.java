package io.tidemark.internal.journal.repair;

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
      ReplayState copy = new ReplayState();
      copy.state = state;
      copy.nextOffset = nextOffset;
      copy.highWatermark = highWatermark;
      copy.writer = writer;
      return copy;
    }
  }

  private final FileHandlePool files = new FileHandlePool(2);
  private final SegmentLog log;
  private final RepairBaseState base;
  private ReplayState replayed = new ReplayState();

  /** The last sequence number that has been checked or repaired; −1 before the first step. */
  private long checkedUpTo = -1;

  /**
   * The replay state after the damaged segment, from which to continue if it cannot be repaired.
   */
  private ReplayState replayedIfSkipped;

  /**
   * The replacement segment being written, or null. The next fields hold the cursor in the damaged
   * segment and the lost events that are being rebuilt.
   */
  private RepairedSegment repaired;

  private EntryCursor source;
  private LostEvents lost;
  private LostCleanedEvent lostCleaned;

  /** Whether a damaged segment was skipped because no replica supplied its compacted batches. */
  private boolean lacksCleaned;

  /** Whether {@link #source} is at an entry that has not been copied yet. */
  private boolean hasEntry;

  LogRepairAttempt(SegmentLog log, RepairBaseState base) {
    this.log = log;
    this.base = base;
    this.replayed.state = base.state();
  }

  /**
   * @param supplied another replica's batches for the range that the last step reported as missing
   * @param isStopped whether no actor uses the log until the attempt ends
   */
  RepairProgress step(ReplacementBatches supplied, boolean isStopped) throws IOException {
    List<RecordBatch> batches = supplied.batches();
    try {
      if (checkedUpTo < 0) {
        return begin();
      }
      if (lostCleaned != null && !batches.isEmpty()) {
        return addCleaned(supplied, isStopped);
      }
      if (repaired != null && !batches.isEmpty()) {
        if (batches.get(0).baseOffset() < replayed.nextOffset) {
          return new RepairProgress.Impossible("another replica has merged the lost batches");
        }
        lost.add(batches);
        return copy();
      }
      if (repaired != null) {
        lacksCleaned |= lostCleaned != null;
        replayed = replayedIfSkipped;
        endCopy();
      }
      RepairProgress progress = checkNext();
      return lacksCleaned && progress instanceof RepairProgress.Finished
          ? new RepairProgress.Impossible(
              "no replica that is compacted as far supplied its records")
          : progress;
    } catch (IllegalStateException e) {
      return new RepairProgress.Impossible(e.getMessage());
    }
  }

  private RepairProgress addCleaned(ReplacementBatches supplied, boolean isStopped)
      throws IOException {
    if (!lostCleaned.add(supplied)) {
      return new RepairProgress.Rejected();
    }
    if (lostCleaned.log() != replayed.state) {
      if (!isStopped) {
        return new RepairProgress.NeedsStop();
      }
      replayed.state = lostCleaned.log();
      base.replace(replayed.state);
      if (replayedIfSkipped.state.sequenceNr() == replayed.state.sequenceNr()) {
        replayedIfSkipped.state = replayed.state;
      }
    }
    return copy();
  }

  private RepairProgress begin() throws IOException {
    if (base.deleted() > base.state().sequenceNr()) {
      return new RepairProgress.Impossible("no readable snapshot covers its deleted events");
    }
    base.restoreMarksAndSnapshots();
    checkedUpTo = base.deleted();
    return new RepairProgress.Advanced();
  }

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
    last = isLast ? Math.max(end, isOpen ? 0 : expected - 1) : last;
    if (last <= checkedUpTo) {
      return new RepairProgress.Finished();
    }
    long deleted = Math.max(base.deleted(), log.deleted());
    if (first <= checkedUpTo && checkedUpTo > deleted || deleted > before.state.sequenceNr()) {
      // The replayed state lacks events before this segment, so it cannot tell what was lost.
      throw new IOException("files were deleted during the repair");
    }
    if (!hasGap && expected > last && !segment.isFaulty()) {
      checkedUpTo = last;
      return isLast ? new RepairProgress.Finished() : new RepairProgress.Advanced();
    }
    replayedIfSkipped = replayed;
    replayed = before;
    return beginCopy(file, first, isLast && isOpen ? sealedEndAfter(first) : last);
  }

  /**
   * Seals the log's last segment, and returns the last sequence number of the segment that begins
   * at {@code first}. The log may have started further segments since its files were listed.
   */
  private long sealedEndAfter(long first) throws IOException {
    long end = log.seal();
    for (Path file : DamagedSegment.filesIn(log.folder())) {
      long begin = SegmentFiles.firstSequenceNrIn(file);
      end = begin > first ? Math.min(end, begin - 1) : end;
    }
    return end;
  }

  private RepairProgress beginCopy(Path file, long first, long last) throws IOException {
    base.save();
    LogFolderNames.create(log.folder(), log.persistenceId);
    repaired = new RepairedSegment(log.folder(), first, last);
    source = file == null ? null : DamagedSegment.open(files, file).cursorAt(SegmentHeader.SIZE);
    hasEntry = source != null && source.search();
    return copy();
  }

  /** Copies entries until the segment is complete or batches are needed. */
  private RepairProgress copy() throws IOException {
    while (repaired.next() <= repaired.last()) {
      long cleaned = replayed.state.cleaning().firstEventFrom(repaired.next());
      if (lostCleaned != null) {
        if (lostCleaned.missing() != null) {
          return new RepairProgress.NeedsRecords(lostCleaned.missing());
        }
        append(entryOf(lostCleaned.replacement(System.currentTimeMillis())));
        lostCleaned = null;
      } else if (lost != null && !lost.isReplaced()) {
        LogEvent event = lost.next(replayed.highWatermark);
        if (event == null) {
          return new RepairProgress.NeedsRecords(lost.missing());
        }
        append(entryOf(event));
      } else if (hasEntry && source.sequenceNr() == repaired.next()) {
        append(source.entry());
        hasEntry = source.search();
      } else if (cleaned == repaired.next()) {
        lostCleaned = new LostCleanedEvent(replayed.state, cleaned);
      } else {
        long readable = hasEntry ? source.sequenceNr() : Long.MAX_VALUE;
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
    endCopy();
    return new RepairProgress.Advanced();
  }

  private void append(StoredEntry entry) throws IOException {
    repaired.append(entry);
    replayed.pass(entry);
  }

  private StoredEntry entryOf(LogEvent event) {
    SnapshotFiles.Content content = LogStateRecovery.contentOf(event);
    return new StoredEntry(
        repaired.next(),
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
  private LostEvents lostEvents(long first, long last) throws IOException {
    LogState state = replayed.state;
    long known = state.sequenceNr();
    if (first <= known) {
      long upTo = Math.min(last, known);
      return LostEvents.within(state, first, upTo, replayed.nextOffset, firstBatchIn(upTo, known));
    }
    // If the state still needs deleted events, a lost event may have advanced the log's start, and
    // fetched batches cannot replace such an event.
    return first == known + 1 && state.firstLiveSequenceNr() > base.deleted()
        ? LostEvents.following(state, last, firstBatchIn(last, Long.MAX_VALUE))
        : null;
  }

  /**
   * Returns the first readable, untruncated batch in the events above {@code after} and up to
   * {@code upTo}, or null if there is none.
   */
  private RecordBatch firstBatchIn(long after, long upTo) throws IOException {
    List<Path> all = DamagedSegment.filesIn(log.folder());
    for (int i = 0; i < all.size() && after < upTo; i++) {
      if (i + 1 < all.size() && SegmentFiles.firstSequenceNrIn(all.get(i + 1)) <= after + 1) {
        continue;
      }
      boolean isSource = SegmentFiles.firstSequenceNrIn(all.get(i)) <= after && hasEntry;
      EntryCursor cursor =
          DamagedSegment.open(files, all.get(i))
              .cursorAt(isSource ? source.entryAt() : SegmentHeader.SIZE);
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

  private void endCopy() throws IOException {
    checkedUpTo = repaired.last();
    lost = null;
    lostCleaned = null;
    source = null;
    close();
  }

  @Override
  public void close() throws IOException {
    files.close();
    RepairedSegment unfinished = repaired;
    repaired = null;
    if (unfinished != null) {
      unfinished.close();
    }
  }
}
