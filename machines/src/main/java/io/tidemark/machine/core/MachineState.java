package io.tidemark.machine.core;

/**
 * A machine after one of its records. Immutable.
 *
 * @param offset of that record; −1 for an empty machine
 * @param number how many events it has had
 * @param state null when this replica cannot compute it
 * @param eventBytes the size of the records since its last snapshot
 * @param snapshotBytes the size of that snapshot
 */
record MachineState<S>(
    String id, long offset, long number, S state, long eventBytes, long snapshotBytes) {
  /** About what a record takes besides its value. */
  private static final int RECORD_BYTES = 64;

  static <S> MachineState<S> empty(String id, S state) {
    return new MachineState<>(id, -1, 0, state, 0, 0);
  }

  MachineState<S> afterEvent(long at, Payload event, S next) {
    long bytes = eventBytes + RECORD_BYTES + id.length() + event.bytes().remaining();
    return new MachineState<>(id, at, number + 1, next, bytes, snapshotBytes);
  }

  MachineState<S> with(long at, long events, S other) {
    return new MachineState<>(id, at, events, other, eventBytes, snapshotBytes);
  }

  MachineState<S> withSizes(long ofEvents, long ofSnapshot) {
    return new MachineState<>(id, offset, number, state, ofEvents, ofSnapshot);
  }
}
