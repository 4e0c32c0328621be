package io.tidemark.machine.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.state.MachineWriter;
import java.util.List;
import java.util.function.Consumer;

/**
 * Removes the records of deleted machines (M10). A tombstone must wait while a higher version needs
 * the events (M17), or the release before has another empty state.
 *
 * <p>Invariant: such a machine has a timer until a tombstone, or a complete snapshot that began
 * after the deletion, is in the log.
 */
record DeletedMachineEraser<S>(
    MachineHostComponents<S> parts, MachineWriter<S> writer, ReplicatedStateLog log) {
  private static final String EVENTS = "deletion";

  /** A snapshot has replaced the events, and the tombstone waits for the next version. */
  private static final String ID = "deletion of its ID";

  private static final long RETRY_EVENTS_MS = 5_000;
  private static final long RETRY_ID_MS = 86_400_000;

  /** Whether a step deletes its machine. */
  enum Deletion {
    NONE,
    NOW,
    LATER
  }

  /** For the state after a step's events. If its deletion must wait, it adds the timer. */
  Deletion plan(MachineState<S> after, List<TimerRecord> timers) {
    if (!isEmpty(after)) {
      return Deletion.NONE;
    }
    if (mayDelete(after)) {
      return Deletion.NOW;
    }
    timers.add(timer(after.id(), EVENTS, 0));
    return Deletion.LATER;
  }

  private TimerRecord timer(String id, String command, long delayMs) {
    var timer =
        new MachineLogic.Timer(
            MachineHostComponents.ERASE_TIMER,
            new Payload(command, LengthPrefixedList.NONE),
            delayMs,
            -1);
    return new TimerRecord(id, timer, parts.stopwatch.read());
  }

  private boolean isEmpty(MachineState<S> tip) {
    return parts.store.empty.isEmpty(tip.state());
  }

  private boolean mayDelete(MachineState<S> tip) {
    return writer.mayReplaceEvents(tip)
        && parts.store.empty.mayDelete(
            tip.state(), Math.min(log.version(), parts.logic.settings().version()));
  }

  void appendTombstone(String id) {
    parts.store.empty.noteDeletion(log);
    writer.appendDeletion(parts.store.empty.of(id));
  }

  /** Such a machine appears new, but still has records. */
  private void eraseIfDeletedByFormerRelease(MachineState<S> empty) {
    long lastOffset = parts.store.lastOffset(empty.id());
    if (lastOffset >= 0 && writer.find(empty.id()) == null) {
      parts.store.empty.noteFormerDeletion(log, lastOffset);
      writer.appendDeletion(empty);
    }
  }

  /**
   * Runs the timer, and ends or replaces it. The machine may be in use again, or this code may
   * compute more from its events. Then a snapshot replaces them.
   */
  void finish(MachineState<S> tip, TimerRecord fired, Consumer<TimerRecord> timers) {
    boolean hasEvents = fired.timer().command().type().equals(EVENTS);
    if (hasEvents && !writer.mayReplaceEvents(tip)) {
      throw new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "it was deleted, but stays on the disks: version %s has written some of its events. Deploy that version again, or give this code a higher one"
              .formatted(tip.otherVersion()));
    }
    String id = tip.id();
    if (tip.offset() < 0) {
      eraseIfDeletedByFormerRelease(tip);
      timers.accept(fired.cancellation());
    } else if (parts.store.examine(tip, this::mayDelete)) {
      parts.lists.append(parts.lists.changes(tip, parts.store.empty.of(id)));
      appendTombstone(id);
      timers.accept(fired.cancellation());
    } else {
      boolean isEmpty = parts.store.examine(tip, this::isEmpty);
      Runnable erased =
          () -> timers.accept(isEmpty ? timer(id, ID, RETRY_ID_MS) : fired.cancellation());
      if (hasEvents) {
        // A large snapshot may get no turn, or lose its leader.
        timers.accept(timer(id, EVENTS, RETRY_EVENTS_MS));
        // The size of its past says nothing about an empty machine.
        writer.snapshot(isEmpty ? tip.withSizes(0, 0) : tip, parts.host.maxBytes() / 2, erased);
      } else {
        erased.run();
      }
    }
  }
}
