package io.tidemark.internal.protocol.metadata;

/**
 * The minimum times for which the application's code wants the events and idempotency keys of one
 * state machine type to be kept. Nodes may declare different times during a rolling deployment, so
 * {@link StateMachineHosts} combines them.
 *
 * @param version the type's version in that release
 */
public record DeclaredRetention(int version, long eventsMs, long idempotencyMs) {
  public static final DeclaredRetention NONE = new DeclaredRetention(0, 0, 0);

  /** Satisfies both. */
  public DeclaredRetention max(DeclaredRetention other) {
    return new DeclaredRetention(
        Math.max(version, other.version),
        Math.max(eventsMs, other.eventsMs),
        Math.max(idempotencyMs, other.idempotencyMs));
  }
}
