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
 * Writes the tombstone that lets log compaction erase a deleted state machine. A state machine
 * counts as deleted when it returns to its initial, empty state (M10).
 *
 * <p>Around an upgrade or rollback, the tombstone may have to wait: a newer release might compute a
 * non-empty state from the same events (M17), or the previous release might have a different empty
 * state. The leader then starts an internal timer that tries again.
 *
 * <p>Invariant: a postponed deletion has a timer until the log contains a tombstone, or a complete
 * snapshot that began after the deletion.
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

  /**
   * Decides whether a command has deleted its state machine, and adds a timer if the tombstone must
   * wait.
   */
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
    return new TimerRecord(id, timer, parts.clusterTime.read());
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
        // Keep a timer, because a large snapshot may be postponed, or interrupted by a failover.
        timers.accept(timer(id, EVENTS, RETRY_EVENTS_MS));
        // Reset the sizes, or a long history would make the empty state look like a large
        // snapshot.
        writer.snapshot(isEmpty ? tip.withSizes(0, 0) : tip, parts.host.maxBytes() / 2, erased);
      } else {
        erased.run();
      }
    }
  }
}
