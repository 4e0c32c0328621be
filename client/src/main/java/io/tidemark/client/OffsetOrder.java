package io.tidemark.client;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers the offsets of one run of a feed, so that a {@link Committer} notices a missing one. The
 * offsets in the log have gaps of their own.
 */
final class OffsetOrder {
  private final AtomicLong passed = new AtomicLong();
  private final AtomicBoolean hasBeenLate = new AtomicBoolean();
  private long emitted;

  /** For the feed's stream. */
  long next() {
    return ++emitted;
  }

  boolean hasGapBefore(long number) {
    return number > passed.get() + 1;
  }

  /** Returns whether this record is passed already, but true only once for each run. */
  boolean isFirstLate(long number) {
    return number <= passed.get() && !hasBeenLate.getAndSet(true);
  }

  /** The application is done with all records up to this one. */
  void pass(long number) {
    passed.accumulateAndGet(number, Math::max);
  }
}
