package io.tidemark.machines.internal.core.state;

import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.HeapSizeEstimator;
import io.tidemark.machines.internal.reflect.StateChangeHash;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the committed state of one in-memory state machine by applying its events and snapshots
 * in log order.
 *
 * <p>If a record is missing or an event handler throws, the instance drops its state and remembers
 * the reason (its fault), rather than serve wrong data. It does the same if the state's hash
 * differs from the hash that the leader stored with the event (M16). The next readable snapshot
 * makes the state machine available again (M15). If a schema change, such as a removed field, can
 * explain the difference, the state is only marked as unverified, and {@link ReleaseCheck} decides.
 */
final class MachineInstance<S> {
  /** A snapshot, and the state that this replica had when it was taken (M16). */
  record Snapshot<S>(MachineState<S> localState, String type, List<ByteBuffer> chunks) {
    Payload payload() {
      if (chunks.size() == 1) {
        return new Payload(type, chunks.get(0));
      }
      ByteBuffer joined = ByteBuffer.allocate(Math.toIntExact(bytes()));
      chunks.forEach(it -> joined.put(it.duplicate()));
      return new Payload(type, joined.flip());
    }

    long bytes() {
      return chunks.stream().mapToLong(ByteBuffer::remaining).sum();
    }
  }

  /** A snapshot without its last chunk, and the events since its beginning. */
  private record PartialSnapshot<S>(
      MachineState<S> stateAtBegin, List<ByteBuffer> chunks, List<Event> events) {
    long bytes() {
      return chunks.isEmpty() ? 0 : (long) chunks.size() * chunks.get(0).remaining();
    }
  }

  private record Event(Payload payload, MachineRecords.StateCheck check, long offset) {}

  /** What to do about a state that differs from the confirmed state. */
  static final String DIVERGENCE_ADVICE =
      "Event handlers must be deterministic, and a stored event must keep its meaning. If you have changed a handler, restore it, and use a new event class for the new behaviour. If you have changed the state's fields, declare a SchemaChange, and add one without steps for a difference that no step describes. If confirmed states are meant to change, declare SchemaChange.allowStateChanges";

  /** The heap overhead of a cached state machine, without the application's state. */
  private static final int OVERHEAD_BYTES = 240;

  /**
   * The heap size is estimated again once the size of the state machine's records has changed by
   * the last estimate divided by this value.
   */
  private static final int REESTIMATE_DIVISOR = 16;

  private final MachineLogic<S> logic;
  private final EmptyStateHistory<S> emptyStates;
  private MachineState<S> current;

  /** Why the state cannot be computed, or null while it is available. */
  private @Nullable String fault;

  /** Why the hashes could not confirm the state, or null if none has differed. */
  private @Nullable String unverifiedReason;

  private boolean hasDiverged;
  private boolean hasThrown;
  private @Nullable PartialSnapshot<S> partialSnapshot;
  private long heapBytes;
  private long storedBytesAtEstimate;

  MachineInstance(
      MachineLogic<S> logic, EmptyStateHistory<S> emptyStates, MachineState<S> current) {
    this.emptyStates = emptyStates;
    this.logic = logic;
    this.current = current;
  }

  MachineState<S> currentState() {
    return current;
  }

  /** Returns the heap size that {@link #updateHeapEstimate} last estimated. */
  long heapBytes() {
    return heapBytes;
  }

  /** Updates the estimated heap size, and returns its growth in bytes. */
  long updateHeapEstimate() {
    long before = heapBytes;
    long storedBytes =
        current.storedBytes() + (partialSnapshot == null ? 0 : partialSnapshot.bytes());
    if (Math.abs(storedBytes - storedBytesAtEstimate) >= heapBytes / REESTIMATE_DIVISOR) {
      storedBytesAtEstimate = storedBytes;
      // The estimator samples collections and can miss a large element, so the stored size is a
      // lower bound, less the events that even a small state accumulates between snapshots.
      long minBytes = storedBytes - logic.settings().snapshotBytes();
      S state = current.state();
      long stateBytes = state == null ? 0 : HeapSizeEstimator.estimateBytes(state, storedBytes);
      heapBytes = OVERHEAD_BYTES + current.id().length() + Math.max(minBytes, stateBytes);
    }
    return heapBytes - before;
  }

  /** Returns why the state cannot be computed, or null while it is available. */
  @Nullable String fault() {
    return fault;
  }

  @Nullable String unverifiedReason() {
    return unverifiedReason;
  }

  /** Returns whether the fault is that the computed state differs from the leader's. */
  boolean hasDiverged() {
    return hasDiverged;
  }

  /**
   * Returns whether the fault is an exception, which may be transient, as when the heap was briefly
   * full.
   */
  boolean hasThrown() {
    return hasThrown;
  }

  /**
   * Replaces the state, for example with one that this replica computed as the leader, and clears
   * any fault.
   */
  void setState(MachineState<S> committed) {
    current = committed;
    fault = null;
    unverifiedReason = null;
    hasDiverged = false;
    hasThrown = false;
    partialSnapshot = null;
  }

  private void markUnavailable(String description, MachineFailure cause) {
    hasThrown = !cause.thrown.isEmpty();
    markUnavailable(description + ": " + cause.getMessage());
  }

  /**
   * Drops the state, which makes the state machine unavailable. The reason is kept unless there is
   * an earlier fault.
   */
  void markUnavailable(String reason) {
    if (fault == null) {
      fault = reason;
    }
    current = current.withPositionAndState(current.offset(), current.sequenceNumber(), null);
  }

  /** Drops the state because it is not the state that the leader confirmed. */
  void markDiverged(String reason) {
    hasDiverged |= fault == null;
    markUnavailable(reason);
  }

  /**
   * Applies a committed record. If that completes a snapshot which the caller should compare with
   * this replica's state, returns the snapshot, and otherwise null.
   */
  @Nullable Snapshot<S> apply(Record record) {
    StreamLinkHeader link = StreamLinkHeader.requireIn(record.headers());
    if (link.previousOffset() < 0) {
      resetToEmptyState(record.offset());
    } else if (link.previousOffset() != current.offset()) {
      partialSnapshot = null;
      markUnavailable("its record at offset %s is missing".formatted(link.previousOffset()));
    }
    Snapshot<S> toCompare = null;
    Payload event = MachineRecords.eventOf(record.value(), record.headers());
    if (event == null) {
      current = current.withPositionAndState(record.offset(), link.sequenceNr(), current.state());
      toCompare = applySnapshotPart(MachineRecords.snapshotPartOf(record.headers()), record);
    } else {
      MachineRecords.StateCheck check = MachineRecords.stateCheckOf(record.headers());
      if (partialSnapshot != null) {
        partialSnapshot.events().add(new Event(event.copy(), check, record.offset()));
      }
      applyEvent(event, check, record.offset());
    }
    if (current.offset() != record.offset() || current.sequenceNumber() != link.sequenceNr()) {
      current = current.withPositionAndState(record.offset(), link.sequenceNr(), current.state());
    }
    return toCompare;
  }

  /**
   * Resets the state to the empty (initial) state that was in force when the state machine's first
   * record was written at this offset.
   */
  private void resetToEmptyState(long offset) {
    try {
      setState(emptyStates.initialStateAt(current.id(), offset));
    } catch (MachineFailure e) {
      setState(emptyStates.stateOf(current.id()));
      markUnavailable("the state before its first event cannot be read", e);
    }
  }

  /**
   * Runs the event handler, and compares the new state's hash with the leader's if the two must be
   * equal. An unavailable state machine skips the event.
   */
  private void applyEvent(Payload event, MachineRecords.StateCheck check, long offset) {
    if (fault != null) {
      return;
    }
    MachineState<S> before = current;
    boolean differs;
    try {
      current =
          MachineFailure.runGuarded(
              () -> before.afterEvent(offset, event, logic.apply(before.requireState(), event)));
      differs =
          logic.settings().comparesHashesOf(check)
              && MachineFailure.runGuarded(() -> differsFromLeader(before, check));
    } catch (MachineFailure e) {
      markUnavailable("its event %s at offset %s failed".formatted(event.type(), offset), e);
      return;
    }
    if (check.version() != logic.settings().version()) {
      current = current.withOtherVersion(check.version());
    }
    if (differs && check.version() < logic.settings().compatibility().reproducibleSince()) {
      if (unverifiedReason == null) {
        unverifiedReason =
            "its state after the event %s at offset %s lacks the hash that version %s stored"
                .formatted(event.type(), offset, check.version());
      }
    } else if (differs) {
      markDiverged(
          "its state after the event %s at offset %s differed from the leader's, which ran version %s. %s"
              .formatted(event.type(), offset, check.version(), DIVERGENCE_ADVICE));
    }
  }

  /** Returns whether the step from the given state to the current one was not the leader's. */
  private boolean differsFromLeader(MachineState<S> before, MachineRecords.StateCheck check) {
    S state = current.requireState();
    FormerClasses classes = FormerClasses.CURRENT;
    int fingerprint = current.fingerprint();
    if (check.version() < logic.settings().compatibility().sameClassesSince()) {
      classes = logic.classesOf(check.version());
      fingerprint =
          StateFingerprint.of(state, current.sequenceNumber(), logic.converters(), classes);
    }
    if (fingerprint != check.fingerprint()) {
      return true;
    }
    return check.changeHash().contents().isPresent()
        && StateChangeHash.of(before.requireState(), state, logic.converters(), classes)
            .contradicts(check.changeHash());
  }

  /**
   * Collects one record of a snapshot. Returns the snapshot if it is now complete and should be
   * compared with this replica's state, and otherwise null.
   */
  private @Nullable Snapshot<S> applySnapshotPart(
      MachineRecords.@Nullable SnapshotPart part, Record record) {
    if (part == null || !part.hasKnownKind()) {
      markUnavailable("only a later release can read its record at offset " + record.offset());
      return null;
    }
    char kind = part.kind();
    if (kind == MachineRecords.SNAPSHOT_BEGIN || kind == MachineRecords.SNAPSHOT_WHOLE) {
      partialSnapshot = new PartialSnapshot<>(current, new ArrayList<>(), new ArrayList<>());
    }
    if (partialSnapshot == null || kind == MachineRecords.SNAPSHOT_BEGIN) {
      return null;
    }
    partialSnapshot.chunks().add(LengthPrefixedList.copyOf(record.requireValue()));
    if (kind == MachineRecords.SNAPSHOT_CHUNK) {
      return null;
    }
    return completeSnapshot(partialSnapshot, part, record.offset());
  }

  /**
   * Returns a complete snapshot for comparison with this replica's state, or null if the two may
   * differ. If that state is unavailable or stems from another version's events, the snapshot
   * replaces it, as it would after a restart.
   */
  private @Nullable Snapshot<S> completeSnapshot(
      PartialSnapshot<S> partial, MachineRecords.SnapshotPart lastPart, long offset) {
    partialSnapshot = null;
    Snapshot<S> snapshot =
        new Snapshot<>(partial.stateAtBegin(), lastPart.type(), partial.chunks());
    MachineSettings settings = logic.settings();
    int otherVersion = current.otherVersion();
    // The states may differ if one release has declared that, or if only the writer knows of a
    // schema change, which may have dropped a field.
    boolean isComparable =
        fault == null
            && lastPart.sameClassesSince() <= settings.version()
            && (otherVersion == 0 || otherVersion >= settings.compatibility().sameStatesSince());
    if (isComparable && otherVersion == 0) {
      current =
          current.withSizes(
              current.eventBytes() - partial.stateAtBegin().eventBytes(), snapshot.bytes());
      return snapshot;
    }
    try {
      setState(
          MachineFailure.runGuarded(
                  () ->
                      MachineState.of(
                          current.id(),
                          offset,
                          partial.stateAtBegin().sequenceNumber(),
                          logic.restore(snapshot.payload()),
                          logic.converters()))
              .withSizes(0, snapshot.bytes()));
      partial.events().forEach(it -> applyEvent(it.payload(), it.check(), it.offset()));
    } catch (MachineFailure e) {
      fault = null;
      hasDiverged = false;
      markUnavailable("its snapshot at offset %s cannot be read".formatted(offset), e);
      return null;
    }
    return isComparable ? snapshot : null;
  }
}
