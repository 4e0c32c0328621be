package io.tidemark.bench.machines;

import java.util.Optional;

/**
 * An observed operation on one key of the replicated map, with the rule by which the
 * linearizability checker decides whether its result was possible. The model's state is the key's
 * value. The test never writes the same value twice, so compare-and-set can be modelled with values
 * instead of the map's revision numbers.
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
