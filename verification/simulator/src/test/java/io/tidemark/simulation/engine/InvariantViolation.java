package io.tidemark.simulation.engine;

/**
 * Thrown when a simulation finds that one of Tidemark's guarantees is broken, for example that a
 * committed record was lost. It ends the run, and its message begins with the invariant's name.
 */
public final class InvariantViolation extends RuntimeException {
  private final ClusterInvariant invariant;
  private final String detail;

  public InvariantViolation(ClusterInvariant invariant, String detail) {
    this(invariant, detail, /* cause= */ null);
  }

  public InvariantViolation(ClusterInvariant invariant, String detail, Throwable cause) {
    super(invariant + ": " + detail, cause);
    this.invariant = invariant;
    this.detail = detail;
  }

  public ClusterInvariant invariant() {
    return invariant;
  }

  /** Returns what the check has found, without the invariant's name. */
  public String detail() {
    return detail;
  }
}
