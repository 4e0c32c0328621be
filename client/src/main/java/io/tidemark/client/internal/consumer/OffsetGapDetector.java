package io.tidemark.client.internal.consumer;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers the offsets of one run of a feed, so that a {@link io.tidemark.client.Committer} notices
 * a missing one. The offsets in the log have gaps of their own.
 */
public final class OffsetGapDetector {
  private final AtomicLong passed = new AtomicLong();
  private final AtomicBoolean hasBeenLate = new AtomicBoolean();
  private long emitted;

  /** For the feed's stream. */
  public long next() {
    return ++emitted;
  }

  public boolean hasGapBefore(long number) {
    return number > passed.get() + 1;
  }

  /** Returns whether this record is passed already, but true only once for each run. */
  public boolean isFirstLate(long number) {
    return number <= passed.get() && !hasBeenLate.getAndSet(true);
  }

  /** The application is done with all records up to this one. */
  public void pass(long number) {
    passed.accumulateAndGet(number, Math::max);
  }
}
