package io.tidemark.cluster.internal.journal.state;

/**
 * Estimates the bytes of replaced durable states. It counts them only when no hold keeps them,
 * because the cleaner starts just one pass for them.
 */
final class ObsoleteRevisionEstimator {
  /** The bytes that the records below an offset have replaced. */
  private record Count(long end, long bytes) {}

  private Count all = new Count(0, 0);

  /** A fixed goal, because under load a hold never reaches the newest record. */
  private Count next = all;

  private long released;

  void add(long offset, int bytes) {
    all = new Count(offset + 1, all.bytes() + bytes);
  }

  /** Notes the cleaner's limit, and returns the running count below it. */
  long releaseBelow(long limit) {
    if (next.end() <= limit) {
      released = (all.end() <= limit ? all : next).bytes();
      next = all;
    }
    return released;
  }
}
