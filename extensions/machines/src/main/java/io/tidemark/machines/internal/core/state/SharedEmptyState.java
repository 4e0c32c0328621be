package io.tidemark.machines.internal.core.state;

import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.StateFingerprint;

/**
 * Holds the single empty (initial) state object from which all new state machines of a type start.
 * A faulty handler that mutated it would corrupt every later state machine, so its hash is checked
 * on each use, and a changed object is replaced from a serialized copy.
 */
final class SharedEmptyState<S> {
  private final MachineLogic<S> logic;
  private final int fingerprint;

  final Payload serialized;

  private S state;

  SharedEmptyState(MachineLogic<S> logic) {
    this.logic = logic;
    this.state = logic.empty();
    this.fingerprint = StateFingerprint.of(state, 0, logic.converters());
    this.serialized = logic.snapshot(state);
  }

  /**
   * Returns the empty state for a new state machine, first restoring the shared object if a handler
   * has mutated it.
   */
  MachineState<S> stateOf(String machineId) {
    MachineState<S> empty = MachineState.initial(machineId, state, fingerprint, logic.converters());
    if (empty.isUnmodified()) {
      return empty;
    }
    state = logic.restore(serialized);
    return empty.withPositionAndState(-1, 0, state);
  }

  /**
   * Returns whether a state equals the empty state. Only a match is followed by the more expensive
   * check that the shared object is unmodified.
   */
  boolean isEqualTo(S other) {
    return other.equals(state) && other.equals(stateOf("").state());
  }
}
