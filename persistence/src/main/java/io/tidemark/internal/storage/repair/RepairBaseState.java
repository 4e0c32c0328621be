package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogDamage;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.storage.files.UnreadableFileException;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Provides the state ({@link LogState}) of a replica's damaged log, from which a repair learns
 * which offsets the files should contain. It takes the newer of the last state in memory and the
 * newest readable snapshot.
 *
 * <p>It also rewrites the file that records how far the log is flushed and deleted ({@link
 * LogCheckpoint}), and replaces damaged snapshots, neither of which needs data from another
 * replica.
 */
final class RepairBaseState {

  private final SegmentLog log;
  private final SnapshotFiles snapshots;
  private final Consumer<LogState> onStateCorrected;
  private final List<SnapshotFiles.Key> damagedSnapshots = new ArrayList<>();
  private LogState state;
  private boolean isSaved;
  private long deletedSequenceNr;
  private long durableSequenceNr;

  /**
   * Reads the log's snapshots, and determines how far the log was deleted and flushed.
   *
   * @param latestState the last state that the log's actor had in this process
   * @param onStateCorrected receives a corrected state, which replaces {@code latestState}
   */
  RepairBaseState(
      SegmentLog log,
      SnapshotFiles snapshots,
      LogState latestState,
      Consumer<LogState> onStateCorrected)
      throws IOException {
    this.onStateCorrected = onStateCorrected;
    this.log = log;
    this.snapshots = snapshots;
    this.state = latestState;
    this.isSaved = latestState.sequenceNr() == 0;
    for (SnapshotFiles.Key key : snapshots.list(log.persistenceId)) {
      considerSnapshot(key);
    }
    try {
      log.flushOrRecover();
      deletedSequenceNr = log.deletedSequenceNr();
    } catch (IOException e) {
      if (!LogDamage.isCauseOf(e)) {
        throw e;
      }
      inferCheckpoint();
    }
  }

  /**
   * Adopts a snapshot as the base state unless a newer state is known, or notes that the snapshot
   * is damaged.
   */
  private void considerSnapshot(SnapshotFiles.Key key) throws IOException {
    try {
      Optional<SnapshotFiles.Content> content = snapshots.load(log.persistenceId, key);
      if (content.isEmpty()) {
        damagedSnapshots.add(key);
      } else if (key.sequenceNr() >= state.sequenceNr()) {
        state = deserializeState(content.get());
        isSaved = true;
      }
    } catch (UnreadableFileException e) {
      damagedSnapshots.add(key);
    } catch (NoSuchFileException deletedMeanwhile) {
      // A newer snapshot has replaced it.
    }
  }

  private static LogState deserializeState(SnapshotFiles.Content content) throws IOException {
    return (LogState) new LogSerializer(null).fromBinary(content.payload(), content.manifest());
  }

  /**
   * Returns the state in the newest readable snapshot, or {@link LogState#EMPTY} if there is none.
   */
  static LogState readNewestSnapshot(SnapshotFiles snapshots, String persistenceId)
      throws IOException {
    for (SnapshotFiles.Key key : snapshots.list(persistenceId)) {
      try {
        Optional<SnapshotFiles.Content> content = snapshots.read(persistenceId, key);
        if (content.isPresent()) {
          return deserializeState(content.get());
        }
      } catch (UnreadableFileException | NoSuchFileException lost) {
        // Try an older snapshot. The batches of an earlier compaction are valid too.
      }
    }
    return LogState.EMPTY;
  }

  /**
   * Works out how far a log that cannot be opened was deleted and flushed. Events before the first
   * segment file count as deleted, except for those that the state still needs.
   */
  private void inferCheckpoint() throws IOException {
    LogCheckpoint checkpoint;
    try {
      checkpoint = LogCheckpoint.read(log.persistenceId, log.folder());
    } catch (DamagedLogException | UnreadableFileException e) {
      checkpoint = LogCheckpoint.NONE;
    }
    List<Path> files = DamagedSegment.listFiles(log.folder());
    long firstSequenceNr =
        files.isEmpty() ? Long.MAX_VALUE : SegmentFiles.firstSequenceNrOf(files.get(0));
    deletedSequenceNr =
        Math.max(
            checkpoint.deletedSequenceNr(),
            Math.min(firstSequenceNr, state.firstLiveSequenceNr()) - 1);
    durableSequenceNr = Math.max(checkpoint.durableSequenceNr(), state.sequenceNr());
  }

  LogState state() {
    return state;
  }

  /** Returns the highest deleted sequence number. */
  long deletedSequenceNr() {
    return deletedSequenceNr;
  }

  /**
   * Returns the highest sequence number that a log which is too damaged to open is known to have
   * had, or 0 if the log could be opened.
   */
  long durableSequenceNr() {
    return durableSequenceNr;
  }

  /**
   * Rewrites the log's checkpoint file, and replaces damaged or missing snapshots with the base
   * state.
   */
  void restoreCheckpointAndSnapshots() throws IOException {
    log.restoreCheckpoint(new LogCheckpoint(deletedSequenceNr, durableSequenceNr, 0, 0));
    if (!damagedSnapshots.isEmpty()
        || (state.sequenceNr() > 0 && snapshots.list(log.persistenceId).isEmpty())) {
      ensureSnapshotSaved();
      snapshots.delete(log.persistenceId, damagedSnapshots);
    }
  }

  /** Stores a corrected state, from which the log's next recovery begins. */
  void replaceState(LogState corrected) throws IOException {
    List<SnapshotFiles.Key> older = snapshots.list(log.persistenceId);
    long newestTimestamp = older.stream().mapToLong(SnapshotFiles.Key::timestamp).max().orElse(0);
    state = corrected;
    saveSnapshot(Math.max(newestTimestamp + 1, System.currentTimeMillis()));
    onStateCorrected.accept(corrected);
    snapshots.delete(log.persistenceId, older);
  }

  /**
   * Saves the state as a snapshot, unless that is already done. Replay could not rebuild it,
   * because a repair does not restore lost events that had no batches.
   */
  void ensureSnapshotSaved() throws IOException {
    if (!isSaved) {
      saveSnapshot(System.currentTimeMillis());
    }
  }

  private void saveSnapshot(long timestamp) throws IOException {
    SnapshotFiles.Key key = new SnapshotFiles.Key(state.sequenceNr(), timestamp);
    snapshots.save(log.persistenceId, key, LogStateRecovery.serialize(state), () -> {});
    isSaved = true;
  }
}
