package io.tidemark.bench.limits;

import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.nio.ByteBuffer;

/**
 * Checks, for {@code bench limits}, that nodes with small heaps can hold one very large replicated
 * map. It writes reproducible random values, and reads every value back.
 */
public final class LargeMapScenario implements LargeStateScenario {
  private static final int IN_FLIGHT = 128;

  private final RetryingRequestRunner calls;
  private final ReplicatedMap<ByteBuffer> map;
  private final int values;
  private final int valueBytes;

  public LargeMapScenario(
      Machines machines, RetryingRequestRunner calls, int values, int valueBytes) {
    this.calls = calls;
    this.map = LargeStateMachinesExtension.map(machines);
    this.values = values;
    this.valueBytes = valueBytes;
  }

  private ByteBuffer value(int number) {
    return ByteBuffer.wrap(Payloads.of(number, 0, valueBytes));
  }

  @Override
  public void fill() throws InterruptedException {
    calls.run("puts", values, IN_FLIGHT, i -> map.put("key-" + i, value(i)));
  }

  @Override
  public void check() throws InterruptedException {
    calls.run(
        "gets",
        values,
        IN_FLIGHT,
        i ->
            map.get("key-" + i)
                .thenAccept(
                    it ->
                        RetryingRequestRunner.require(
                            it.isPresent() && it.get().value().equals(value(i)),
                            "key-%s has lost its value",
                            i)));
  }
}
