package io.tidemark.inspect;

import io.tidemark.journal.check.Damage;
import io.tidemark.journal.segment.StoredEntry;
import io.tidemark.journal.snapshot.StoredSnapshot;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogEvent.BatchesAppended;
import io.tidemark.log.LogSerializer;
import io.tidemark.log.LogState;
import io.tidemark.record.CorruptRecordException;
import io.tidemark.record.RecordBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Follows a replicated log as its actor would. It applies all events, or only those after a
 * snapshot when earlier events are deleted. Logs with other events are skipped.
 */
final class LogFold {
  private final List<Damage> damages = new ArrayList<>();
  private final PassCheck passes = new PassCheck();
  private StoredSnapshot newest;
  private LogState snapshot;
  private LogState state;
  private boolean broken;

  /** Must be called for all snapshots, newest first, before the first entry. */
  void snapshot(StoredSnapshot found) {
    if (!found.isReadable()) {
      damages.add(damage(found, "unreadable snapshot"));
    } else if (snapshot == null && found.serializerId() == LogSerializer.IDENTIFIER) {
      try {
        snapshot = (LogState) LogSerializer.read(found.payload().duplicate(), found.manifest());
        newest = found;
      } catch (IllegalArgumentException | ClassCastException e) {
        damages.add(damage(found, e.getMessage()));
      }
    }
  }

  private static Damage damage(StoredSnapshot found, String what) {
    return new Damage(found.file(), 0, found.sequenceNr(), what);
  }

  /** Returns the entry's log event; empty for another kind of event or an unreadable one. */
  Optional<LogEvent> entry(StoredEntry entry, Path file, long position) {
    if (entry.serializerId() != LogSerializer.IDENTIFIER) {
      return Optional.empty();
    }
    LogEvent event = null;
    try {
      event = (LogEvent) LogSerializer.read(entry.payload().duplicate(), entry.manifest());
      if (event instanceof BatchesAppended appended) {
        appended.content().list().forEach(RecordBatch::validate);
      }
      passes.accept(event);
      if (!broken) {
        follow(event, entry.sequenceNr());
      }
    } catch (IllegalArgumentException
        | IllegalStateException
        | ClassCastException
        | CorruptRecordException e) {
      if (!broken) {
        broken = true;
        damages.add(new Damage(file, position, entry.sequenceNr(), e.getMessage()));
      }
    }
    return Optional.ofNullable(event);
  }

  private void follow(LogEvent event, long sequenceNr) {
    if (state == null) {
      if (sequenceNr > 1 && snapshot == null) {
        throw new IllegalStateException("earlier events are deleted, and no snapshot covers them");
      }
      state = sequenceNr == 1 ? LogState.EMPTY : snapshot;
    }
    if (sequenceNr > state.sequenceNr()) {
      state = state.apply(event);
    }
    if (newest != null && sequenceNr == newest.sequenceNr() && !state.equals(snapshot)) {
      damages.add(damage(newest, "the snapshot differs from the state that its events produce"));
    }
  }

  /** The log's state after the last event that could be applied. */
  Optional<LogState> state() {
    return Optional.ofNullable(state == null ? snapshot : state);
  }

  List<Damage> damages() {
    return damages;
  }
}
