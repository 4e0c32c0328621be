package io.tidemark.internal.standby;

/**
 * Says whether a starting replica has found that the running release of the application computes
 * the same states from the log as the previous release did (M27).
 */
public enum ReleaseCheckStatus {
  RUNNING,
  PASSED,

  /** A state differs, so the node must not become ready. Only a restart repeats the check. */
  FAILED
}
