package io.tidemark.internal.protocol.metadata;

/**
 * How long a release of the application wants a type's data to be kept, at least.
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
