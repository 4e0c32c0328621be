package io.tidemark.bench.limits;

import io.tidemark.bench.machines.BenchMachinesExtension;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.Machines;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Checks, for {@code bench limits}, that nodes with small heaps can store and fire a large number
 * of state machine timers. All timers are due at the same moment, which is meant to follow the
 * restart of all nodes. Each timer increments a counter, which shows whether it fired exactly once
 * and not early.
 */
public final class ManyTimersScenario implements LargeStateScenario {
  private static final int MACHINES = 10_000;
  private static final long POLL_MS = 2_000;

  private final RetryingRequestRunner calls;
  private final List<MachineRef<Long>> counters;
  private final int timers;
  private final MachineRef<Long> bystander;
  private final long dueMs;
  private boolean isRestarted;

  public ManyTimersScenario(
      Machines machines, RetryingRequestRunner calls, int timers, int dueSeconds) {
    this.calls = calls;
    List<MachineRef<Long>> all = LargeStateMachinesExtension.counters(machines, MACHINES + 1);
    this.counters = all.subList(0, MACHINES);
    this.bystander = all.get(MACHINES);
    this.timers = timers;
    this.dueMs = System.currentTimeMillis() + 1_000L * dueSeconds;
  }

  @Override
  public void fill() throws InterruptedException {
    calls.run(
        "new timers",
        timers,
        4_000,
        i ->
            counters
                .get(i % counters.size())
                .ask(new LargeStateMachinesExtension.AddAt("timer-" + i, dueMs)));
  }

  @Override
  public void check() throws InterruptedException {
    long fired = fired();
    long leftMs = dueMs - System.currentTimeMillis();
    RetryingRequestRunner.require(
        leftMs > 0 || isRestarted, "the timers were due %s ms too soon; raise --due", -leftMs);
    RetryingRequestRunner.require(leftMs <= 0 || fired == 0, "%s timers have fired early", fired);
    isRestarted = true;
  }

  @Override
  public void finish() throws InterruptedException {
    long leftMs = Math.max(0, dueMs - System.currentTimeMillis());
    calls.report("the timers are due in %s s".formatted(leftMs / 1_000));
    Thread.sleep(leftMs);
    long firedAt = System.nanoTime();
    // One more round after the last timer shows those that fire again.
    for (long before = 0, now = 0; before < timers; ) {
      long slowestMs = slowestCommandMs();
      before = now;
      now = fired();
      firedAt = now > before ? System.nanoTime() : firedAt;
      RetryingRequestRunner.requirePatience(firedAt, "no timer has fired");
      calls.report(
          "fired: %s of %s, in %s s; the slowest command took %s ms"
              .formatted(now, timers, (System.currentTimeMillis() - dueMs) / 1_000, slowestMs));
    }
  }

  /** Sends one command after another, until the next poll. */
  private long slowestCommandMs() throws InterruptedException {
    long slowest = 0;
    for (long end = System.currentTimeMillis() + POLL_MS; System.currentTimeMillis() < end; ) {
      long start = System.currentTimeMillis();
      calls.run("commands", 1, 1, i -> bystander.ask(new BenchMachinesExtension.Add(1)));
      slowest = Math.max(slowest, System.currentTimeMillis() - start);
    }
    return slowest;
  }

  private long fired() throws InterruptedException {
    AtomicLong all = new AtomicLong();
    calls.run(
        "sums",
        counters.size(),
        1_000,
        i ->
            counters
                .get(i)
                .ask(new BenchMachinesExtension.Get())
                .thenAccept(
                    state -> {
                      long sum = state % LargeStateMachinesExtension.HAS_TIMERS;
                      long own = LargeStateMachinesExtension.shareOf(i, counters.size(), timers);
                      RetryingRequestRunner.require(
                          sum <= own, "%s timers have fired %s times", own, sum);
                      all.addAndGet(sum);
                    }));
    return all.get();
  }
}
