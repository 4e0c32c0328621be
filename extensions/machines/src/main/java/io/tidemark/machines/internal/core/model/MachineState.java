package io.tidemark.machines.internal.core.model;

import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.StateChangeHash;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import io.tidemark.machines.internal.reflect.ValueConverters;
import org.jspecify.annotations.Nullable;

/**
 * The state of one state machine as of a log offset, with the bookkeeping that decides when a
 * snapshot is due and detects mutated or diverged states. It is immutable, so a leader can hold the
 * committed state for queries alongside newer, uncommitted states for commands.
 *
 * @param offset the log offset of the state machine's latest record, or −1 if it has none
 * @param sequenceNumber how many events have been applied to the state machine
 * @param state the application's state object, or null if this replica cannot compute it
 * @param fingerprint the hash that the state had when it was computed
 * @param otherVersion the highest declared version of the state machine type, other than the
 *     running one, that has written events since the last snapshot that this replica read; 0 if
 *     there is none
 * @param eventBytes the size of the state machine's records since its last snapshot
 * @param snapshotBytes the size of that snapshot
 * @param converters the application's custom serialization functions, whose classes are left out of
 *     the hash
 */
public record MachineState<S>(
    String id,
    long offset,
    long sequenceNumber,
    @Nullable S state,
    int fingerprint,
    int otherVersion,
    long eventBytes,
    long snapshotBytes,
    ValueConverters converters) {
  /**
   * An event, and the state that the leader has computed from it.
   *
   * @param changeHash the hash of what the event has changed, or nothing if the fingerprint covers
   *     the whole state or the change is too costly to find
   */
  public record Transition<S>(
      Payload event, MachineState<S> after, StateChangeHash.Result changeHash) {}

  /** The approximate overhead of a record, excluding its key and value. */
  private static final int RECORD_OVERHEAD_BYTES = 64;

  /**
   * Wraps an application's state and computes its hash. The sizes of its events and snapshot start
   * at zero.
   */
  public static <S> MachineState<S> of(
      String id, long offset, long sequenceNumber, S state, ValueConverters converters) {
    return ofFingerprinted(
        id,
        offset,
        sequenceNumber,
        state,
        StateFingerprint.of(state, sequenceNumber, converters),
        converters);
  }

  /**
   * Returns the empty (initial) state of a state machine that has no records, with a hash that was
   * computed earlier.
   */
  public static <S> MachineState<S> initial(
      String id, S state, int fingerprint, ValueConverters converters) {
    return ofFingerprinted(id, /* offset= */ -1, 0, state, fingerprint, converters);
  }

  /**
   * Returns the placeholder for a state machine whose records, which end at the offset, cannot be
   * read.
   */
  public static <S> MachineState<S> unavailable(
      String id, long offset, ValueConverters converters) {
    return ofFingerprinted(id, offset, 0, /* state= */ null, /* fingerprint= */ 0, converters);
  }

  private static <S> MachineState<S> ofFingerprinted(
      String id,
      long offset,
      long sequenceNumber,
      @Nullable S state,
      int fingerprint,
      ValueConverters converters) {
    return new MachineState<>(
        id,
        offset,
        sequenceNumber,
        state,
        fingerprint,
        /* otherVersion= */ 0,
        /* eventBytes= */ 0,
        /* snapshotBytes= */ 0,
        converters);
  }

  /**
   * Returns the application's state, once the caller has checked that this replica could compute
   * it.
   */
  public S requireState() {
    if (state == null) {
      throw new IllegalStateException("the state of an unavailable state machine must not be used");
    }
    return state;
  }

  /**
   * Returns the successor of this state, given an event and the state that the event handler
   * computed from it.
   */
  public MachineState<S> afterEvent(long eventOffset, Payload event, S nextState) {
    int nextFingerprint = StateFingerprint.of(nextState, sequenceNumber + 1, converters);
    return successor(eventOffset, event, nextState, nextFingerprint);
  }

  /**
   * Like {@link #afterEvent}, but also computes the hash of the change, which a leader stores with
   * the event.
   */
  public Transition<S> transitionTo(long eventOffset, Payload event, S nextState) {
    StateFingerprint.Result next =
        StateFingerprint.compute(nextState, sequenceNumber + 1, converters);
    StateChangeHash.Result changeHash =
        next.isPartial()
            ? StateChangeHash.of(requireState(), nextState, converters, FormerClasses.CURRENT)
            : StateChangeHash.Result.NONE;
    return new Transition<>(
        event, successor(eventOffset, event, nextState, next.hash()), changeHash);
  }

  private MachineState<S> successor(
      long eventOffset, Payload event, S nextState, int nextFingerprint) {
    long bytes = eventBytes + RECORD_OVERHEAD_BYTES + id.length() + event.bytes().remaining();
    return new MachineState<>(
        id,
        eventOffset,
        sequenceNumber + 1,
        nextState,
        nextFingerprint,
        otherVersion,
        bytes,
        snapshotBytes,
        converters);
  }

  /**
   * Returns the size of the last snapshot and the later events, which must be read to load the
   * state machine.
   */
  public long storedBytes() {
    return eventBytes + snapshotBytes;
  }

  /**
   * Returns whether the state still has its original hash. It does not if a handler has mutated the
   * state in place.
   */
  public boolean isUnmodified() {
    try {
      return state == null || StateFingerprint.of(state, sequenceNumber, converters) == fingerprint;
    } catch (Throwable e) {
      // Hashing succeeded earlier, so a handler has corrupted the state, or is modifying a shared
      // part of it on another partition's thread.
      return false;
    }
  }

  /**
   * Returns a copy with another offset, sequence number and state object. The hash is not
   * recomputed.
   */
  public MachineState<S> withPositionAndState(
      long newOffset, long newSequenceNumber, @Nullable S newState) {
    return new MachineState<>(
        id,
        newOffset,
        newSequenceNumber,
        newState,
        fingerprint,
        otherVersion,
        eventBytes,
        snapshotBytes,
        converters);
  }

  public MachineState<S> withSizes(long newEventBytes, long newSnapshotBytes) {
    return new MachineState<>(
        id,
        offset,
        sequenceNumber,
        state,
        fingerprint,
        otherVersion,
        newEventBytes,
        newSnapshotBytes,
        converters);
  }

  /**
   * Returns a copy that records that the given version of the state machine type, which is not the
   * running version, has written an event.
   */
  public MachineState<S> withOtherVersion(int version) {
    return new MachineState<>(
        id,
        offset,
        sequenceNumber,
        state,
        fingerprint,
        Math.max(otherVersion, version),
        eventBytes,
        snapshotBytes,
        converters);
  }
}
