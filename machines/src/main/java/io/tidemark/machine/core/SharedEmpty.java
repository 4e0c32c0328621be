package io.tidemark.machine.core;

import io.tidemark.machine.reflect.Fingerprint;

/** The empty state, which all new machines share. A copy replaces it if a handler changes it. */
final class SharedEmpty<S> {
  private final MachineLogic<S> logic;
  private final int fingerprint;

  final Payload bytes;

  private S state;

  SharedEmpty(MachineLogic<S> logic) {
    this.logic = logic;
    this.state = logic.empty();
    this.fingerprint = Fingerprint.of(state, 0);
    this.bytes = logic.snapshot(state);
  }

  MachineState<S> of(String id) {
    MachineState<S> empty = new MachineState<>(id, -1, 0, state, fingerprint, 0, 0, 0);
    if (empty.isIntact()) {
      return empty;
    }
    state = logic.restore(bytes);
    return empty.with(-1, 0, state);
  }

  boolean isEqualTo(S other) {
    return other.equals(state) && other.equals(of("").state());
  }
}
