package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles.Content;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Rebuilds the {@link LogState} of a replica's log by applying the events after its snapshot
 * directly from the files, one at a time. Akka's own replay has no backpressure, and would fill the
 * actor's mailbox with events that contain large record batches. The snapshot store therefore hands
 * the actor a state that is already up to date.
 *
 * <p>At shutdown, this class also saves the logs' latest states as snapshots, so that the next
 * start has nothing to replay.
 */
public final class LogStateRecovery {
  private static final Logger LOG = EscapingLogger.of(LogStateRecovery.class);

  private final SegmentLogRegistry logs;
  private final SnapshotFiles snapshots;

  public LogStateRecovery(SegmentLogRegistry logs, SnapshotFiles snapshots) {
    this.logs = logs;
    this.snapshots = snapshots;
  }

  /**
   * Returns the log's current state, by applying the events after the snapshot one at a time.
   * Returns the snapshot unchanged if the log has had an I/O error and is not recovered yet.
   *
   * @param nowMs the cluster's agreed time, from which records without a known append time count
   *     their age
   * @throws MissingSnapshotException if events after the snapshot are deleted or do not fit it
   */
  public LogState recoverState(String persistenceId, LogState snapshot, long nowMs)
      throws IOException {
    if (logs.log(persistenceId).hasFailed()) {
      return snapshot;
    }
    long deletedSequenceNr = logs.log(persistenceId).loadDeletedSequenceNr();
    if (deletedSequenceNr > snapshot.sequenceNr()) {
      throw new MissingSnapshotException(
          persistenceId,
          deletedSequenceNr,
          "the newest snapshot has sequence number " + snapshot.sequenceNr());
    }
    try {
      return withAllRecordsDated(
          replay(persistenceId, withTimeline(persistenceId, snapshot, nowMs)), nowMs);
    } catch (IllegalStateException e) {
      // A repair restores only batches, and no other kind of lost event. Without the snapshot that
      // the repair saved, later events may therefore not fit the state.
      throw new MissingSnapshotException(persistenceId, e);
    }
  }

  /** Rebuilds the retention timeline from the log's events, if the snapshot has none. */
  private LogState withTimeline(String persistenceId, LogState snapshot, long nowMs) {
    if (!snapshot.timeline().isUndated()) {
      return snapshot;
    }
    try {
      return snapshot.with(TimelineRebuilder.rebuild(logs, persistenceId, snapshot, nowMs));
    } catch (IOException | IllegalArgumentException e) {
      // Damage among old events must not keep the replica from starting. The scrub reports it.
      LOG.warn(
          "Cannot read when the records of [{}] were appended, so retention counts their age from the next append or from now: {}",
          persistenceId,
          e.toString());
      return snapshot;
    }
  }

  /** Counts records with an unknown append time as appended now, so that an idle log expires. */
  private static LogState withAllRecordsDated(LogState state, long nowMs) {
    RetentionTimeline dated = state.timeline().dated(nowMs);
    return dated.equals(state.timeline()) ? state : state.with(dated);
  }

  /**
   * Deletes damaged snapshots whose events are all part of the recovered state. Otherwise, every
   * start and every scrub would report them again, and {@link #saveSnapshots} would not replace
   * them.
   */
  public void deleteDamagedSnapshots(
      String persistenceId, List<SnapshotFiles.Key> damaged, LogState recovered) {
    List<SnapshotFiles.Key> obsolete =
        damaged.stream().filter(key -> key.sequenceNr() <= recovered.sequenceNr()).toList();
    if (obsolete.isEmpty()) {
      return;
    }
    try {
      snapshots.delete(persistenceId, obsolete);
      LOG.info("Recovered [{}] without its damaged snapshots, and deleted them", persistenceId);
    } catch (IOException e) {
      LOG.warn(
          "Cannot delete the damaged snapshots of [{}]. The log has recovered without them, and the next start tries again: {}",
          persistenceId,
          e.toString());
    }
  }

  private LogState replay(String persistenceId, LogState snapshot) throws IOException {
    LogState[] state = {snapshot};
    logs.read(
        persistenceId,
        snapshot.sequenceNr() + 1,
        (sequenceNr, payload) -> {
          boolean isNext = sequenceNr == state[0].sequenceNr() + 1;
          if (isNext) {
            state[0] = state[0].apply(decodeEvent(payload));
          }
          return isNext;
        });
    return state[0];
  }

  /**
   * Decodes an event. Events without batches are copied first, because the log's state may keep
   * their bytes while the journal reuses the buffer.
   */
  static LogEvent decodeEvent(ByteBuffer payload) {
    LogEvent event = LogEventCodec.decode(payload.duplicate());
    if (event instanceof BatchesAppended || event instanceof LogEvent.BatchesCompacted) {
      return event;
    }
    ByteBuffer copy = ByteBuffer.allocate(payload.remaining()).put(payload.duplicate()).flip();
    return LogEventCodec.decode(copy);
  }

  /**
   * Saves the states as additional snapshots. It does not flush the files: a power loss may damage
   * one, and recovery then uses the previous snapshot.
   *
   * @param latestStates states by persistence ID, without logs that have failed or been replaced
   *     since
   */
  public void saveSnapshots(Map<String, LogState> latestStates) {

    latestStates.forEach(
        (persistenceId, state) -> {
          try {
            if (shouldSaveSnapshot(persistenceId, state)) {
              SnapshotFiles.Key key =
                  new SnapshotFiles.Key(state.sequenceNr(), System.currentTimeMillis());

              snapshots.saveWithoutFlush(persistenceId, key, serialize(state));
            }
          } catch (IOException e) {
            LOG.warn(
                "Cannot save a snapshot of [{}] at shutdown; the next start replays its last events instead: {}",
                persistenceId,
                e.toString());
          }
        });
  }

  static Content serialize(Object stateOrEvent) {
    LogSerializer serializer = new LogSerializer(null);
    return new Content(
        serializer.identifier(),
        serializer.manifest(stateOrEvent),
        serializer.toBinary(stateOrEvent));
  }

  /**
   * Returns whether the state is newer than the last snapshot, and the journal has all of its
   * events.
   */
  private boolean shouldSaveSnapshot(String persistenceId, LogState state) throws IOException {
    List<SnapshotFiles.Key> newestFirst = snapshots.list(persistenceId);
    long snapshotSequenceNr = newestFirst.isEmpty() ? 0 : newestFirst.get(0).sequenceNr();
    return snapshotSequenceNr < state.sequenceNr()
        && logs.log(persistenceId).contains(state.sequenceNr());
  }
}
