package io.tidemark.bench.machines;

import java.util.Optional;

/**
 * The sequential specification of a key of the map. The state is its value. No value is written
 * twice, so a value stands for its revision.
 */
sealed interface MapOperation extends OperationHistory.Operation {
  long ABSENT = 0;

  record Get(long found) implements MapOperation {
    @Override
    public Optional<Long> after(long state) {
      return state == found ? Optional.of(state) : Optional.empty();
    }
  }

  /** With {@link #ABSENT}, it removes the key. */
  record Put(long value) implements MapOperation {
    @Override
    public Optional<Long> after(long state) {
      return Optional.of(value);
    }
  }

  /**
   * @param succeeded empty when the outcome is unknown
   */
  record CompareAndSet(long expected, long value, Optional<Boolean> succeeded)
      implements MapOperation {
    @Override
    public Optional<Long> after(long state) {
      boolean matches = state == expected;
      return succeeded.orElse(matches) == matches
          ? Optional.of(matches ? value : state)
          : Optional.empty();
    }
  }
}
