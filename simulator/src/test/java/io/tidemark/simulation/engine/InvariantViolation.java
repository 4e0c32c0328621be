package io.tidemark.simulation.engine;

/** An invariant does not hold. */
public final class InvariantViolation extends RuntimeException {
  private final String invariant;

  /**
   * @param invariant which one, as docs/internals/protocol.md numbers them, or a word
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
