package io.tidemark.internal.log;

/**
 * Marks the exceptions that mean that a log's data on the local disk is missing or corrupt, as
 * opposed to a temporary failure such as a full disk. Retrying does not help, so a replica's log
 * must be repaired from the other replicas.
 */
public interface LogDamage {

  /** Returns whether the failure was caused by damage to a log. */
  static boolean isCauseOf(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof LogDamage) {
        return true;
      }
    }
    return false;
  }
}
