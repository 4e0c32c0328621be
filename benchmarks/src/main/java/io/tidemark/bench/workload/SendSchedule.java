package io.tidemark.bench.workload;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** When the records of one writer are sent. */
public interface SendSchedule {

  /** Not to be sent: there is no room for it. */
  long SKIPPED = Long.MIN_VALUE;

  /**
   * Waits until a record may be sent, and takes room for it.
   *
   * @param number from 0, counted by the writer
   * @return the nano time from which its latency counts, or {@link #SKIPPED}
   */
  long await(long number) throws InterruptedException;

  /** As soon as there is room: a closed loop. */
  static SendSchedule closedLoop(InFlightLimit inFlight) {
    return number -> {
      inFlight.await();
      return System.nanoTime();
    };
  }

  /**
   * At its own time, whatever became of those before it: an open loop. What is sent late because
   * others were slow has waited since its own time.
   */
  static SendSchedule atRate(InFlightLimit inFlight, double perSecond, long start) {
    return number -> {
      long intended = intendedAt(start, perSecond, number);
      for (long left; (left = intended - System.nanoTime()) > 0; ) {
        LockSupport.parkNanos(left);
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
      return inFlight.take() ? intended : SKIPPED;
    };
  }

  static long intendedAt(long start, double perSecond, long number) {
    return start + (long) (number * (TimeUnit.SECONDS.toNanos(1) / perSecond));
  }
}
