package io.tidemark.internal.protocol.metadata;

/**
 * The minimum times for which the application's code wants the events and idempotency keys of one
 * state machine type to be kept. Nodes may declare different times during a rolling deployment, so
 * the controller applies the longest ones (see {@link StateMachineHosts}).
 *
 * @param version the version number that the application's code gives the state machine type
 * @param eventsMs how long events are kept
 * @param idempotencyMs how long the keys that callers attach to commands are remembered in order to
 *     detect duplicates
 */
public record DeclaredRetention(int version, long eventsMs, long idempotencyMs) {
  public static final DeclaredRetention NONE =
      new DeclaredRetention(/* version= */ 0, /* eventsMs= */ 0, /* idempotencyMs= */ 0);

  /**
   * Returns the higher version and the longer of each retention time, which satisfies both
   * declarations.
   */
  public DeclaredRetention max(DeclaredRetention other) {
    return new DeclaredRetention(
        Math.max(version, other.version),
        Math.max(eventsMs, other.eventsMs),
        Math.max(idempotencyMs, other.idempotencyMs));
  }
}
