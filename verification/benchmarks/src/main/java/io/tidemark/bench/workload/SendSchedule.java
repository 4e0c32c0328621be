package io.tidemark.bench.workload;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Decides when a benchmark's writer sends each record: either as soon as the limit on
 * unacknowledged records allows, to measure throughput, or at a fixed rate, to measure latency.
 */
public interface SendSchedule {

  /** Means that the record must be dropped, because too many records are in flight. */
  long SKIPPED = Long.MIN_VALUE;

  /**
   * Waits until a record may be sent, and takes room for it.
   *
   * @param number from 0, counted by the writer
   * @return the nano time from which its latency counts, or {@link #SKIPPED}
   */
  long await(long number) throws InterruptedException;

  /** Sends each record as soon as the in-flight limit allows (a closed loop). */
  static SendSchedule closedLoop(InFlightLimit inFlight) {
    return number -> {
      inFlight.await();
      return System.nanoTime();
    };
  }

  /**
   * Sends at a fixed rate, regardless of acknowledgements (an open loop). Latency counts from the
   * scheduled time even if a record is sent late, which avoids coordinated omission.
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
