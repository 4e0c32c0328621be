package io.tidemark.bench.machines;

import java.util.Optional;

/**
 * An observed operation on a distributed lock, with the rule by which the linearizability checker
 * decides whether it was legal: a lock has one holder at a time, and its fencing tokens increase.
 * The model's state is the last fencing token, negated while the lock is free.
 */
sealed interface LockOperation extends OperationHistory.Operation {
  record Acquire(long token) implements LockOperation {
    @Override
    public Optional<Long> after(long state) {
      return state <= 0 && token > -state ? Optional.of(token) : Optional.empty();
    }
  }

  /** A release or an expiry. It begins when the holder last believed that it had the lock. */
  record Release(long token) implements LockOperation {
    @Override
    public Optional<Long> after(long state) {
      return state == token ? Optional.of(-token) : Optional.empty();
    }
  }
}
