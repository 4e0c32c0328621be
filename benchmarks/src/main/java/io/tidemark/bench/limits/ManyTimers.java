package io.tidemark.bench.limits;

import io.tidemark.bench.machines.BenchMachines;
import io.tidemark.machine.MachineRef;
import io.tidemark.machine.Machines;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Timers that are all due at the same time, after the restart. Each must fire once. */
public final class ManyTimers implements Part {
  private static final int COUNTERS = 10_000;
  private static final long POLL_MS = 2_000;

  private final Calls calls;
  private final List<MachineRef<Long>> counters;
  private final int timers;
  private final long dueMs;
  private boolean isRestarted;

  public ManyTimers(Machines machines, Calls calls, int timers, int dueSeconds) {
    this.calls = calls;
    this.counters = LimitMachines.counters(machines, COUNTERS);
    this.timers = timers;
    this.dueMs = System.currentTimeMillis() + 1_000L * dueSeconds;
  }

  @Override
  public void fill() throws InterruptedException {
    calls.run(
        "new timers",
        timers,
        4_000,
        i -> counters.get(i % COUNTERS).ask(new LimitMachines.AddAt("timer-" + i, dueMs)));
  }

  @Override
  public void check() throws InterruptedException {
    long fired = fired();
    long leftMs = dueMs - System.currentTimeMillis();
    Calls.require(
        leftMs > 0 || isRestarted, "the timers were due %d ms too soon; raise --due", -leftMs);
    Calls.require(leftMs <= 0 || fired == 0, "%d timers have fired early", fired);
    isRestarted = true;
  }

  @Override
  public void finish() throws InterruptedException {
    long leftMs = Math.max(0, dueMs - System.currentTimeMillis());
    calls.report("the timers are due in %d s".formatted(leftMs / 1_000));
    Thread.sleep(leftMs);
    long firedAt = System.nanoTime();
    // One more round after the last timer shows those that fire again.
    for (long before = 0, now = 0; before < timers; ) {
      Thread.sleep(POLL_MS);
      before = now;
      now = fired();
      firedAt = now > before ? System.nanoTime() : firedAt;
      Calls.requirePatience(firedAt, "no timer has fired");
      calls.report(
          "fired: %d of %d, in %d s"
              .formatted(now, timers, (System.currentTimeMillis() - dueMs) / 1_000));
    }
  }

  private long fired() throws InterruptedException {
    AtomicLong all = new AtomicLong();
    calls.run(
        "sums",
        COUNTERS,
        1_000,
        i ->
            counters
                .get(i)
                .ask(new BenchMachines.Get())
                .thenAccept(
                    sum -> {
                      long own = LimitMachines.shareOf(i, COUNTERS, timers);
                      Calls.require(sum <= own, "%d timers have fired %d times", own, sum);
                      all.addAndGet(sum);
                    }));
    return all.get();
  }
}
