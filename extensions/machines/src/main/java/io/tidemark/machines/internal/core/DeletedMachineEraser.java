package io.tidemark.machines.internal.core;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.state.MachineWriter;
import java.util.List;
import java.util.function.Consumer;

/**
 * Lets log compaction erase the records of a deleted state machine. There is no delete command: a
 * state machine counts as deleted when an event returns it to its type's empty (initial) state. The
 * leader then normally appends a tombstone for the state machine's ID together with that event
 * (M10).
 *
 * <p>Erasing cannot be undone, so the tombstone is postponed if another version of the state
 * machine type, as declared with {@code MachineType.withVersion}, might disagree that the state is
 * empty. The leader starts an internal timer instead, which calls {@link #handleEraseTimer}. This
 * happens mainly in two situations.
 *
 * <p>After a rollback, some of the events may have been written by the newer version, which might
 * compute a non-empty state from them (M17). The events are kept, and the timer fails and is
 * retried, until the leader runs at least that version again.
 *
 * <p>After an upgrade that changes the empty state, say from a balance of 0 to 10, a rollback would
 * turn an erased account's balance of 10 into 0. The leader therefore replaces the events with a
 * snapshot. The timer then checks daily whether all replicas have run a still later version, and if
 * so appends the tombstone.
 *
 * <p>Invariant: a postponed deletion keeps a timer at least until a tombstone or a complete
 * snapshot has replaced the deleted events, so a failover cannot leave them on disk forever.
 */
record DeletedMachineEraser<S>(
    MachineHostComponents<S> parts, MachineWriter<S> writer, ReplicatedStateLog log) {
  /** The timer's command while the deleted state machine's events are still in the log. */
  private static final String ERASE_EVENTS_COMMAND = "deletion";

  /**
   * The timer's command once a snapshot has replaced the events, while the tombstone waits for the
   * next version.
   */
  private static final String ERASE_ID_COMMAND = "deletion of its ID";

  private static final long RETRY_EVENTS_MS = SECONDS.toMillis(5);
  private static final long RETRY_ID_MS = DAYS.toMillis(1);

  /** Whether a command's events call for a tombstone, and whether the tombstone must wait. */
  enum Deletion {
    NONE,
    NOW,
    LATER
  }

  /**
   * Decides whether a command has deleted its state machine, and adds a timer if the tombstone must
   * wait.
   */
  Deletion planDeletion(MachineState<S> after, List<TimerRecord> timers) {
    if (!hasEmptyState(after)) {
      return Deletion.NONE;
    }
    if (mayAppendTombstone(after)) {
      return Deletion.NOW;
    }
    timers.add(newEraseTimer(after.id(), ERASE_EVENTS_COMMAND, 0));
    return Deletion.LATER;
  }

  private TimerRecord newEraseTimer(String machineId, String command, long delayMs) {
    var timer =
        new MachineLogic.Timer(
            MachineHostComponents.ERASE_TIMER_KEY,
            new Payload(command, LengthPrefixedList.EMPTY),
            delayMs,
            -1);
    return new TimerRecord(machineId, timer, parts.clusterTime.nowMs());
  }

  private boolean hasEmptyState(MachineState<S> machine) {
    return parts.store.empty.isEmpty(machine.requireState());
  }

  /**
   * Returns whether the state is empty and no other version of the state machine type could
   * disagree, so that its records may be erased.
   */
  private boolean mayAppendTombstone(MachineState<S> machine) {
    return writer.mayReplaceEvents(machine)
        && parts.store.empty.mayDelete(
            machine.requireState(),
            Math.min(log.committedVersion(), parts.logic.settings().version()));
  }

  /**
   * Appends the tombstone that lets compaction erase all of a state machine's events and snapshots.
   */
  void appendTombstone(String machineId) {
    parts.store.empty.recordDeletion(log);
    writer.appendTombstone(parts.store.empty.stateOf(machineId));
  }

  /**
   * Erases a state machine that was deleted while a release with a different empty state was
   * running. Handlers already see it as new, but its records are still in the log.
   */
  private void eraseIfDeletedByFormerRelease(MachineState<S> empty) {
    long lastOffset = parts.store.lastOffset(empty.id());
    if (lastOffset >= 0 && writer.findUncommitted(empty.id()) == null) {
      parts.store.empty.recordFormerDeletion(log, lastOffset);
      writer.appendTombstone(empty);
    }
  }

  /**
   * Continues a postponed deletion when its timer fires, and then cancels or restarts the timer.
   * The state may not be empty any more, because the ID is in use again or this version computes a
   * different state from the events. In that case, a snapshot replaces the deleted events.
   */
  void handleEraseTimer(
      MachineState<S> machine, TimerRecord firedTimer, Consumer<TimerRecord> appendTimer) {
    boolean hasEvents = firedTimer.requireCommand().type().equals(ERASE_EVENTS_COMMAND);
    if (hasEvents && !writer.mayReplaceEvents(machine)) {
      throw new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "it was deleted, but stays on the disks: version %s has written some of its events. Deploy that version again, or give this code a higher one"
              .formatted(machine.otherVersion()));
    }
    String machineId = machine.id();
    if (machine.offset() < 0) {
      eraseIfDeletedByFormerRelease(machine);
      appendTimer.accept(firedTimer.tombstone());
    } else if (parts.store.testState(machine, this::mayAppendTombstone)) {
      parts.lists.append(parts.lists.computeChanges(machine, parts.store.empty.stateOf(machineId)));
      appendTombstone(machineId);
      appendTimer.accept(firedTimer.tombstone());
    } else {
      boolean isEmpty = parts.store.testState(machine, this::hasEmptyState);
      Runnable onEventsErased =
          () ->
              appendTimer.accept(
                  isEmpty
                      ? newEraseTimer(machineId, ERASE_ID_COMMAND, RETRY_ID_MS)
                      : firedTimer.tombstone());
      if (hasEvents) {
        // Keep a timer, because a large snapshot may be postponed, or interrupted by a failover.
        appendTimer.accept(newEraseTimer(machineId, ERASE_EVENTS_COMMAND, RETRY_EVENTS_MS));
        // Reset the sizes, or a long history would make the empty state look like a large
        // snapshot.
        writer.takeSnapshot(
            isEmpty ? machine.withSizes(0, 0) : machine,
            parts.context.maxBytes() / 2,
            onEventsErased);
      } else {
        onEventsErased.run();
      }
    }
  }
}
