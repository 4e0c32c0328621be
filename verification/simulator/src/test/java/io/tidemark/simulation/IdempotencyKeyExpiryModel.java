package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.simulation.model.CommandRecordingMachine;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides whether the simulator may accept that a state machine ran a second command with the same
 * idempotency key. That is correct only if the key's retention has passed on some node's clock.
 * Simulated clocks drift and jump, so this class measures a key's age by the fastest possible
 * clock, including all forward jumps.
 */
final class IdempotencyKeyExpiryModel {
  static final long SHORT_RETENTION_MS = 2_000;
  private static final double FASTEST_RATE = 1.3;

  private final Simulation sim;

  /**
   * When each command with a key was sent, by its unique tag. Commands from before a restore are
   * absent.
   */
  private final Map<String, Long> sentAt = new HashMap<>();

  private long jumpedNanos;

  /** Whether keys expire after {@link #SHORT_RETENTION_MS}. Otherwise they outlast any run. */
  boolean hasShortRetention;

  IdempotencyKeyExpiryModel(Simulation sim) {
    this.sim = sim;
  }

  void clockJumped(long nanos) {
    jumpedNanos += Math.max(0, nanos);
  }

  private long now() {
    return (long) (sim.now * FASTEST_RATE) + jumpedNanos;
  }

  void recordSent(String command) {
    sentAt.put(CommandRecordingMachine.tagOf(command), now());
  }

  boolean mayHaveExpired(String command) {
    sim.coverage.count("key-used-again");
    Long at = sentAt.get(CommandRecordingMachine.tagOf(command));
    return hasShortRetention && (at == null || now() - at >= SHORT_RETENTION_MS * MS);
  }
}
