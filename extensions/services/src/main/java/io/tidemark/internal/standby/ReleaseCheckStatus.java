package io.tidemark.internal.standby;

/**
 * Says whether a starting replica has found that the running release of the application computes
 * the same states from the log as the previous release did (M27).
 */
public enum ReleaseCheckStatus {
  /** The node must not become ready, however long the check takes. */
  RUNNING,

  /**
   * The check runs, but need not end for the node to become ready, because the release is a
   * rollback to a lower version, or because an operator has turned the enforcement off.
   */
  RUNNING_OPTIONAL,

  PASSED,

  /** A state differs, so the node must not become ready. Only a restart repeats the check. */
  FAILED
}
