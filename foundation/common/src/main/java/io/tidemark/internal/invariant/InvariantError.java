package io.tidemark.internal.invariant;

/**
 * Thrown when a component finds that it has violated one of its own invariants, which is always a
 * bug in Tidemark.
 *
 * <p>Several components catch a {@link RuntimeException} to fail a single request and continue. A
 * component whose state is wrong must not continue, so this is an {@link Error}, which passes those
 * handlers. Akka does not treat an {@link AssertionError} as fatal, so it fails only the actor.
 */
public final class InvariantError extends AssertionError {
  /** The beginning of each message, for searches in the nodes' logs. */
  public static final String PREFIX = "Invariant violated: ";

  private static final long serialVersionUID = 1L;

  InvariantError(String invariant, String values) {
    super(
        PREFIX
            + "%s (%s). This is a bug in Tidemark. The component discards this step and restarts from its log. See 'An invariant is violated' in docs/troubleshooting.md"
                .formatted(invariant, values));
  }
}
