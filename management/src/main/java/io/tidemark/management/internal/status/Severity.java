package io.tidemark.management.internal.status;

/** How bad a problem or an event is. A cluster with nothing worse than INFO is healthy. */
public enum Severity {
  INFO,
  WARNING,
  CRITICAL
}
