package io.tidemark.internal.inspect;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.check.DamageReport;
import io.tidemark.internal.storage.segment.StoredEntry;
import io.tidemark.internal.storage.snapshot.StoredSnapshot;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the {@link LogState} of a replica's log during an inspection of its files, to find
 * problems that checksums cannot show: events that do not follow from the previous state, and a
 * snapshot that differs from the result of its events.
 *
 * <p>Replay begins with the first event or, if that has been deleted, with the newest readable
 * snapshot. Events of an application's own persistent actors are ignored.
 */
final class LogEventReplay {
  private final List<DamageReport> damages = new ArrayList<>();
  private final CompactionPassCheck compactionCheck = new CompactionPassCheck();

  /** The newest readable snapshot, or null if there is none. */
  private @Nullable StoredSnapshot newestSnapshot;

  private @Nullable LogState snapshotState;

  /** The state after the events replayed so far, or null before the first event. */
  private @Nullable LogState state;

  /** Reports that the snapshot's sizes or index differ from those of its events; null if not. */
  private @Nullable DamageReport sizeDifference;

  /** Whether records were deleted. Erasing them shrinks their events, but changes no snapshot. */
  private boolean mayHaveErasedRecords;

  /** Whether an event was invalid. Later events are then decoded, but no longer applied. */
  private boolean hasFailed;

  /**
   * Says why an intact event or snapshot of a later release was not decoded, or is null if there
   * was none.
   */
  private @Nullable NewerFormatException newerFormat;

  /**
   * Checks a snapshot, and keeps its state if it is the newest readable one. Call this for all
   * snapshots, newest first, before the first entry.
   */
  void checkSnapshot(StoredSnapshot stored) {
    ByteBuffer payload = stored.payload();
    if (payload == null) {
      damages.add(snapshotDamage(stored, "unreadable snapshot"));
    } else if (snapshotState == null && stored.serializerId() == LogSerializer.IDENTIFIER) {
      try {
        snapshotState = (LogState) LogSerializer.read(payload.duplicate(), stored.manifest());
        newestSnapshot = stored;
      } catch (NewerFormatException e) {
        newerFormat = e;
      } catch (IllegalArgumentException | ClassCastException e) {
        damages.add(snapshotDamage(stored, String.valueOf(e.getMessage())));
      }
    }
  }

  private static DamageReport snapshotDamage(StoredSnapshot stored, String description) {
    return new DamageReport(stored.file(), 0, stored.sequenceNr(), description);
  }

  /**
   * Decodes and validates the next journal entry, applies it to the state, and records any damage.
   *
   * @return the entry's log event, or empty if the entry is unreadable or is another kind of event
   */
  Optional<LogEvent> replayEntry(StoredEntry entry, Path file, long position) {
    if (entry.serializerId() != LogSerializer.IDENTIFIER) {
      return Optional.empty();
    }
    LogEvent event = null;
    try {
      event = (LogEvent) LogSerializer.read(entry.payload().duplicate(), entry.manifest());
      if (event instanceof BatchesAppended appended) {
        appended.content().list().forEach(RecordBatch::validate);
      }
      compactionCheck.check(event);
      if (!hasFailed) {
        applyEvent(event, entry.sequenceNr());
      }
    } catch (NewerFormatException e) {
      newerFormat = e;
      hasFailed = true;
    } catch (IllegalArgumentException
        | IllegalStateException
        | ClassCastException
        | CorruptRecordException e) {
      if (!hasFailed) {
        hasFailed = true;
        damages.add(
            new DamageReport(file, position, entry.sequenceNr(), String.valueOf(e.getMessage())));
      }
    }
    return Optional.ofNullable(event);
  }

  /**
   * Applies an event to the replayed state. At the sequence number of the newest snapshot, it also
   * compares the result with that snapshot.
   */
  private void applyEvent(LogEvent event, long sequenceNr) {
    if (state == null) {
      state = sequenceNr == 1 ? LogState.EMPTY : snapshotState;
      if (state == null) {
        throw new IllegalStateException("earlier events are deleted, and no snapshot covers them");
      }
    }
    if (sequenceNr > state.sequenceNr()) {
      state = state.apply(event);
    }
    mayHaveErasedRecords |= state.startOffset() > 0;
    if (newestSnapshot != null
        && snapshotState != null
        && sequenceNr == newestSnapshot.sequenceNr()) {
      DamageReport difference =
          snapshotDamage(
              newestSnapshot, "the snapshot differs from the state that its events produce");
      if (!hasSameRecords(state, snapshotState)) {
        damages.add(difference);
      } else if (!state.with(snapshotState.timeline()).equals(snapshotState)) {
        // The timeline does not count, because a snapshot may have none, or a rebuilt one.
        sizeDifference = difference;
      }
    }
  }

  /** Compares the parts of two states that do not depend on the size of the batches. */
  private static boolean hasSameRecords(LogState one, LogState other) {
    return one.sequenceNr() == other.sequenceNr()
        && one.startOffset() == other.startOffset()
        && one.endOffset() == other.endOffset()
        && one.highWatermark() == other.highWatermark()
        && one.epochs().equals(other.epochs())
        && one.producers().equals(other.producers())
        && one.quorum().equals(other.quorum())
        && one.compaction().range().equals(other.compaction().range());
  }

  /**
   * Returns the log's state after the last event that could be applied, or empty if there was
   * neither a log event nor a snapshot.
   */
  Optional<LogState> state() {
    return Optional.ofNullable(state == null ? snapshotState : state);
  }

  List<DamageReport> damages() {
    if (sizeDifference == null || mayHaveErasedRecords) {
      return damages;
    }
    return Stream.concat(damages.stream(), Stream.of(sizeDifference)).toList();
  }

  /**
   * Throws a {@link NewerFormatException} if only a later release can decode one of the events or
   * snapshots.
   */
  void checkFormatVersions() {
    if (newerFormat != null) {
      throw newerFormat;
    }
  }
}
