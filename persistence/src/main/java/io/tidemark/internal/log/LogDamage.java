package io.tidemark.internal.log;

/**
 * Marks exceptions that mean that a log's own records are missing or damaged. Reading again does
 * not help, but another replica can restore the log.
 */
public interface LogDamage {

  /** Returns whether the failure was caused by damage to a log. */
  static boolean isIn(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof LogDamage) {
        return true;
      }
    }
    return false;
  }
}
