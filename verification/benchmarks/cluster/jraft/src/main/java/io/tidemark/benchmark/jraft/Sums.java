package io.tidemark.benchmark.jraft;

import java.io.Serializable;

/**
 * A JRaft node's response to a batch of commands or queries ({@link Calls}). It contains one
 * eight-byte result for each, such as a counter's value, and an error message, which is null on
 * success.
 */
final class Sums implements Serializable {
  private static final long serialVersionUID = 1;

  final byte[] sums;
  final String failure;

  Sums(byte[] sums, String failure) {
    this.sums = sums;
    this.failure = failure;
  }

  /** Returns the error as an exception, or null on success. */
  Throwable thrown() {
    return failure == null ? null : new IllegalStateException(failure);
  }
}
