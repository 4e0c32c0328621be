package io.tidemark.management.status;

/** How bad a problem or an event is. A cluster with nothing worse than INFO is healthy. */
public enum Severity {
  INFO,
  WARNING,
  CRITICAL
}
