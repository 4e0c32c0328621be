package io.tidemark.simulation.engine;

/**
 * Thrown when a simulation finds that one of Tidemark's guarantees is broken, for example that a
 * committed record was lost. It ends the run and names the violated invariant.
 */
public final class InvariantViolation extends RuntimeException {
  private final String invariant;

  /**
   * @param invariant the invariant's number in {@code docs/internals/protocol.md}, or a word such
   *     as "core" for an unexpected exception
   */
  public InvariantViolation(String invariant, String message) {
    super(message);
    this.invariant = invariant;
  }

  public InvariantViolation(String invariant, String message, Throwable cause) {
    super(message, cause);
    this.invariant = invariant;
  }

  public String invariant() {
    return invariant;
  }
}
