package io.tidemark.client.internal.consumer;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a {@link io.tidemark.client.Committer} notice that a stream has dropped or reordered a
 * partition's records, in which case a commit could skip an unprocessed record. Log offsets cannot
 * show this, because compaction and transactions leave gaps in them. This class therefore numbers
 * the emitted records consecutively.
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
