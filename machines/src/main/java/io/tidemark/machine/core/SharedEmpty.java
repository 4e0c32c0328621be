package io.tidemark.machine.core;

/** The empty state, which all new machines share. A copy replaces it if a handler changes it. */
final class SharedEmpty<S> {
  private final MachineLogic<S> logic;
  private final int fingerprint;

  /** Null if the state cannot be serialized. */
  private final Payload bytes;

  private S state;

  SharedEmpty(MachineLogic<S> logic) {
    this.logic = logic;
    this.state = logic.empty();
    this.fingerprint = Fingerprint.of(state, 0);
    this.bytes = bytesOf(logic);
  }

  private static <S> Payload bytesOf(MachineLogic<S> logic) {
    try {
      return CallFailure.guarded(() -> logic.snapshot(logic.empty()));
    } catch (CallFailure e) {
      // After a change, each call to a new machine then fails by the fingerprint.
      return null;
    }
  }

  MachineState<S> of(String id) {
    MachineState<S> empty = new MachineState<>(id, -1, 0, state, fingerprint, 0, 0, 0);
    if (empty.isIntact() || bytes == null) {
      return empty;
    }
    state = logic.restore(bytes);
    return empty.with(-1, 0, state);
  }

  boolean isEqualTo(S other) {
    return other.equals(state) && other.equals(of("").state());
  }
}
