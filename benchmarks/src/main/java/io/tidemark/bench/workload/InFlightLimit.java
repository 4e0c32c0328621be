package io.tidemark.bench.workload;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;

/** How much may be on its way: producers refuse what is above their memory. */
public final class InFlightLimit {
  private static final int LINE = 16;
  private static final int TAKEN = LINE;
  private static final int GIVEN = 3 * LINE;

  /** Of the producer's own bookkeeping for each record. */
  private static final int OVERHEAD = 100;

  /** Short beside the time that what is on its way takes, long beside what looking costs. */
  private static final long LOOK_NANOS = 1_000_000;

  private final long limit;
  private final int recordBytes;

  /**
   * Taken and given, for ever, in cache lines of their own: who writes and who is answered are on
   * different processors, and would wait for each other with each record.
   */
  private final AtomicLongArray counts = new AtomicLongArray(4 * LINE);

  /** So many were given when somebody looked last. */
  private volatile long given;

  public InFlightLimit(long bytes, int size) {
    this.recordBytes = size + OVERHEAD;
    this.limit = Math.max(1, bytes / recordBytes);
  }

  /** Takes room for a record if there is some. */
  public boolean take() {
    long taken = counts.get(TAKEN);
    if (taken - given >= limit) {
      given = counts.get(GIVEN);
      if (taken - given >= limit) {
        return false;
      }
    }
    counts.incrementAndGet(TAKEN);
    return true;
  }

  /** Takes room for a record when there is some; looking again is cheaper than being woken. */
  void await() throws InterruptedException {
    while (!take()) {
      LockSupport.parkNanos(LOOK_NANOS);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
  }

  public void give() {
    counts.incrementAndGet(GIVEN);
  }
}
