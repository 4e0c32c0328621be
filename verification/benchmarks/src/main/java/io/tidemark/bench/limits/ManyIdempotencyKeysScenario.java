package io.tidemark.bench.limits;

import io.tidemark.bench.machines.BenchMachinesExtension;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.Machines;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * Checks, for {@code bench limits}, that state machines can remember millions of idempotency keys
 * with a small heap. It increments counters with a new key for each command, and then resends a
 * sample of old and recent commands. Each must return its original reply without changing a counter
 * again.
 */
public final class ManyIdempotencyKeysScenario implements LargeStateScenario {
  private static final int COUNTERS = 1_009;
  private static final int SAMPLE = 10_000;

  private final RetryingRequestRunner calls;
  private final List<MachineRef<Long>> counters;
  private final int keys;
  private final int step;
  private final long[] firstReplies;

  public ManyIdempotencyKeysScenario(Machines machines, RetryingRequestRunner calls, int keys) {
    this.calls = calls;
    this.counters = LargeStateMachinesExtension.counters(machines, COUNTERS);
    this.keys = keys;
    this.step = Math.max(1, keys / SAMPLE);
    this.firstReplies = new long[(keys - 1) / step + 1];
  }

  private CompletionStage<Long> add(int key) {
    return counters
        .get(key % COUNTERS)
        .ask(new BenchMachinesExtension.Add(1), new UUID(7, key).toString());
  }

  @Override
  public void fill() throws InterruptedException {
    calls.run(
        "new keys",
        keys,
        4_000,
        i -> i % step == 0 ? add(i).thenAccept(sum -> firstReplies[i / step] = sum) : add(i));
  }

  @Override
  public void check() throws InterruptedException {
    calls.run(
        "repeated keys",
        firstReplies.length,
        256,
        i -> expect(add(i * step), firstReplies[i], "key " + i * step));
    calls.run(
        "sums",
        COUNTERS,
        256,
        i ->
            expect(
                counters.get(i).ask(new BenchMachinesExtension.Get()),
                LargeStateMachinesExtension.shareOf(i, COUNTERS, keys),
                "counter " + i));
  }

  private static CompletionStage<?> expect(CompletionStage<Long> reply, long right, String what) {
    return reply.thenAccept(
        it ->
            RetryingRequestRunner.require(
                it == right, "%s replies %s instead of %s", what, it, right));
  }
}
