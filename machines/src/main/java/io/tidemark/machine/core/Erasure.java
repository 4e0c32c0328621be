package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.Parts;
import io.tidemark.standby.StateLog;
import java.util.List;

/**
 * Removes the records of deleted machines (M10). While a higher version needs them, a timer of the
 * machine remembers the deletion (M17).
 */
record Erasure<S>(MachineParts<S> parts, MachineWriter<S> writer, StateLog log) {
  static final String TIMER = "tidemark.erase";

  private static final Payload COMMAND = new Payload("deletion", Parts.NONE);

  /** What replaces a machine's events at once. */
  enum Replacement {
    NONE,
    TOMBSTONE,
    /** The release before has another empty state, and would misread a tombstone. */
    SNAPSHOT
  }

  /** For the state after a step's events. If its deletion must wait, it adds the timer. */
  Replacement plan(MachineState<S> after, List<TimerRecord> timers) {
    if (!parts.store.empty.isEmpty(after.state())) {
      return Replacement.NONE;
    }
    if (writer.mayReplaceEvents(after)) {
      return mayDelete(after) ? Replacement.TOMBSTONE : Replacement.SNAPSHOT;
    }
    var timer = new MachineLogic.Timer(TIMER, COMMAND, 0, -1);
    timers.add(new TimerRecord(after.id(), timer, parts.stopwatch.read()));
    return Replacement.NONE;
  }

  private boolean mayDelete(MachineState<S> tip) {
    return parts.store.empty.mayDelete(
        tip.state(), Math.min(log.version(), parts.logic.settings().version()));
  }

  void appendTombstone(String id) {
    parts.store.empty.noteDeletion(log);
    writer.appendDeletion(parts.store.empty.of(id));
  }

  /**
   * Runs the timer. The machine may be in use again, or this code may compute more from its events.
   * Then a snapshot replaces them.
   */
  void finish(MachineState<S> tip) {
    if (!writer.mayReplaceEvents(tip)) {
      throw new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "it was deleted, but stays on the disks: version %d has written some of its events. Deploy that version again, or give this code a higher one"
              .formatted(tip.otherVersion()));
    }
    if (tip.offset() < 0) {
      return;
    }
    if (parts.store.examine(tip, this::mayDelete)) {
      parts.lists.append(parts.lists.changes(tip, parts.store.empty.of(tip.id())));
      appendTombstone(tip.id());
    } else {
      writer.snapshot(tip, parts.host.maxBytes() / 2);
    }
  }
}
