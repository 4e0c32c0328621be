package io.tidemark.bench.workload;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits the number of unacknowledged records of a benchmark's writer, because the producer rejects
 * records when its buffer is full. It works like a semaphore with one acquiring thread, but avoids
 * contention and wake-ups, which would distort the measurement.
 */
public final class InFlightLimit {
  private static final int LINE = 16;
  private static final int TAKEN = LINE;
  private static final int GIVEN = 3 * LINE;

  /** The estimated bytes of the producer's bookkeeping for each record. */
  private static final int OVERHEAD = 100;

  /** The polling interval: too short for the buffer to drain, but long enough to cost little. */
  private static final long LOOK_NANOS = 1_000_000;

  private final long limit;
  private final int recordBytes;

  /**
   * The total numbers of acquired and released permits. They lie in separate cache lines to avoid
   * false sharing between the sending thread and the thread that handles acknowledgements.
   */
  private final AtomicLongArray counts = new AtomicLongArray(4 * LINE);

  /** A cached count of released permits, which is refreshed only when the limit seems reached. */
  private volatile long given;

  public InFlightLimit(long bytes, int size) {
    this.recordBytes = size + OVERHEAD;
    this.limit = Math.max(1, bytes / recordBytes);
  }

  /** Acquires a permit for one record, or returns false if none is available. */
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

  /** Waits for a permit. Polling is cheaper than being woken by each acknowledgement. */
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
