package io.tidemark.bench.machines;

import java.util.Optional;

/**
 * The sequential specification of a lock: it has one holder at a time, and its tokens rise. The
 * state is the last token, negated when the lock is free.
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
