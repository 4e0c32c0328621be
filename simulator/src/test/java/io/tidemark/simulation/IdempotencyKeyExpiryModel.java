package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import java.util.HashMap;
import java.util.Map;

/** Says when an idempotency key may have expired, even by the fastest monotonic clock. */
final class IdempotencyKeyExpiryModel {
  static final long SHORT_RETENTION_MS = 2_000;
  private static final double FASTEST_RATE = 1.3;

  private final Simulation sim;

  /** By the tag of each command with a key. A restored cluster lacks those of its source. */
  private final Map<String, Long> sentAt = new HashMap<>();

  private long jumped;

  /** Otherwise the retention is longer than any run. */
  boolean areShort;

  IdempotencyKeyExpiryModel(Simulation sim) {
    this.sim = sim;
  }

  void clockJumped(long nanos) {
    jumped += Math.max(0, nanos);
  }

  private long now() {
    return (long) (sim.now * FASTEST_RATE) + jumped;
  }

  void sent(String command) {
    sentAt.put(command.split(" ")[1], now());
  }

  boolean mayHaveExpired(String command) {
    sim.coverage.count("key-used-again");
    Long at = sentAt.get(command.split(" ")[1]);
    return areShort && (at == null || now() - at >= SHORT_RETENTION_MS * MS);
  }
}
