package io.tidemark.internal.time;

/** Special values for deadlines, which the cores keep as plain {@code long} times. */
public final class Deadlines {
  /**
   * A deadline that never expires. It is later than any real time in any unit, so {@link Math#min}
   * finds the next deadline without a special case. Adding a duration to it overflows.
   */
  public static final long NEVER = Long.MAX_VALUE;

  private Deadlines() {}
}
