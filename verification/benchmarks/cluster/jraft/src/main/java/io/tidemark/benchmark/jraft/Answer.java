package io.tidemark.benchmark.jraft;

import java.io.Serializable;

/**
 * A JRaft node's response to an {@link Append} request. It contains the total number of bytes that
 * the Raft group has applied, and an error message, which is null on success.
 */
final class Answer implements Serializable {
  private static final long serialVersionUID = 1;

  final long bytes;
  final String failure;

  Answer(long bytes, String failure) {
    this.bytes = bytes;
    this.failure = failure;
  }
}
