package io.tidemark.bench.overload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.machines.MachineException;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Sends increments to the deliberately slow counters of {@code bench overload}. It first measures
 * how many requests per second the counters can handle, and can then send at any fixed rate,
 * regardless of the replies. It counts the requests that succeed within their timeout and those
 * that are rejected.
 */
final class OfferedLoad {
  private static final long SECOND = 1_000_000_000;

  /** The results of the calls of one phase, so far. */
  static final class Phase {
    final AckRecorder inTime = new AckRecorder(1);
    final AckRecorder rejected = new AckRecorder(1);
    long offered;
  }

  private final SlowCountersExtension.Target target;
  private final int inFlight;
  private final Duration timeout;
  private final LongAdder replyCount = new LongAdder();
  private final LongAdder rejected = new LongAdder();
  private long made;

  /**
   * @param inFlight the number of concurrent requests with which the capacity is measured
   */
  OfferedLoad(SlowCountersExtension.Target target, int inFlight, Duration timeout) {
    this.target = target;
    this.inFlight = inFlight;
    this.timeout = timeout;
  }

  /** Returns the answers a second in a closed loop. */
  double capacity(int seconds) throws InterruptedException {
    Phase phase = new Phase();
    Semaphore room = new Semaphore(inFlight);
    long begin = System.nanoTime();
    while (System.nanoTime() - begin < seconds * SECOND) {
      room.acquire();
      call(phase, System.nanoTime(), room::release);
    }
    room.acquire(inFlight);
    return phase.inTime.acknowledged() * 1e9 / (System.nanoTime() - begin);
  }

  /** Sends at a fixed rate for the given time, and returns without waiting for the last replies. */
  Phase offer(double perSecond, int seconds) throws InterruptedException {
    Phase phase = new Phase();
    long begin = System.nanoTime();
    for (long now = begin; now - begin < seconds * SECOND; now = System.nanoTime()) {
      long due = SendSchedule.intendedAt(begin, perSecond, phase.offered);
      if (due <= now) {
        call(phase, due, () -> {});
      } else {
        TimeUnit.MILLISECONDS.sleep(1);
      }
    }
    return phase;
  }

  private void call(Phase phase, long since, Runnable ended) {
    made++;
    phase.offered++;
    target
        .add(ThreadLocalRandom.current().nextInt(SlowCountersExtension.COUNT), timeout)
        .whenComplete(
            (sum, failure) -> {
              long now = System.nanoTime();
              if (failure == null) {
                replyCount.increment();
                if (now - since <= timeout.toNanos()) {
                  phase.inTime.acknowledged(0, since, now);
                }
              } else if (isRejection(FailureCauses.unwrap(failure))) {
                rejected.increment();
                phase.rejected.acknowledged(0, since, now);
              }
              ended.run();
            });
  }

  private static boolean isRejection(Throwable cause) {
    return cause instanceof RejectedExecutionException
        || cause instanceof MachineException it && !it.isOutcomeUnknown();
  }

  /** Calls each counter. Returns whether all answered calls have run, and no refused one. */
  boolean sumsAreRight() throws Exception {
    long ran = 0;
    for (var sum :
        IntStream.range(0, SlowCountersExtension.COUNT)
            .mapToObj(it -> target.add(it, Duration.ofSeconds(60)))
            .toList()) {
      ran += await(sum);
      made++;
      replyCount.increment();
    }
    return ran >= replyCount.sum() && ran <= made - rejected.sum();
  }
}
