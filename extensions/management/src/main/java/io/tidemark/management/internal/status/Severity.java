package io.tidemark.management.internal.status;

/**
 * How urgently a problem or an event in the cluster's status needs an operator's attention.
 * Problems of severity {@code INFO} do not make the cluster unhealthy.
 */
public enum Severity {
  INFO,
  WARNING,
  CRITICAL
}
