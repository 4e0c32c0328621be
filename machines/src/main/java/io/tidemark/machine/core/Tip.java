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
record Tip<S>(String id, long offset, long number, S state, long eventBytes, long snapshotBytes) {
  /** About what a record takes besides its value. */
  private static final int RECORD_BYTES = 64;

  static <S> Tip<S> empty(String id, S state) {
    return new Tip<>(id, -1, 0, state, 0, 0);
  }

  Tip<S> afterEvent(long at, Payload event, S next) {
    long bytes = eventBytes + RECORD_BYTES + id.length() + event.bytes().remaining();
    return new Tip<>(id, at, number + 1, next, bytes, snapshotBytes);
  }

  Tip<S> with(long at, long events, S other) {
    return new Tip<>(id, at, events, other, eventBytes, snapshotBytes);
  }

  Tip<S> withSizes(long ofEvents, long ofSnapshot) {
    return new Tip<>(id, offset, number, state, ofEvents, ofSnapshot);
  }
}
