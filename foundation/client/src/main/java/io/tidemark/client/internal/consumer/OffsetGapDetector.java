package io.tidemark.client.internal.consumer;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a {@link io.tidemark.client.Committer}, the stream stage that commits a consumer's offsets,
 * notice that the stream has dropped or reordered a partition's records, in which case a commit
 * could skip an unprocessed record. Log offsets cannot show this, because compaction and
 * transactions leave gaps in them. This class therefore numbers the emitted records consecutively.
 */
public final class OffsetGapDetector {
  private final AtomicLong passed = new AtomicLong();
  private final AtomicBoolean hasBeenLate = new AtomicBoolean();
  private long emitted;

  /** Numbers the next emitted record. Only the stream that emits the records may call this. */
  public long next() {
    return ++emitted;
  }

  public boolean hasGapBefore(long number) {
    return number > passed.get() + 1;
  }

  /** Returns true the first time that it is called for a record that {@link #pass} has covered. */
  public boolean isFirstLate(long number) {
    return number <= passed.get() && !hasBeenLate.getAndSet(true);
  }

  /** The application is done with all records up to this one. */
  public void pass(long number) {
    passed.accumulateAndGet(number, Math::max);
  }
}
