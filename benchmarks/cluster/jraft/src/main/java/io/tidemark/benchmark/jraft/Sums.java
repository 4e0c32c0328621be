package io.tidemark.benchmark.jraft;

import java.io.Serializable;

/** The answer to {@link Calls}: eight bytes for each call, or a failure. */
final class Sums implements Serializable {
  private static final long serialVersionUID = 1;

  final byte[] sums;
  final String failure;

  Sums(byte[] sums, String failure) {
    this.sums = sums;
    this.failure = failure;
  }

  /** Null without a failure. */
  Throwable thrown() {
    return failure == null ? null : new IllegalStateException(failure);
  }
}
