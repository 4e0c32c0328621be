package io.tidemark.chaos.workload;

/**
 * The ways in which the chaos test can find a guarantee violated. The report has a count for each
 * kind, and the test fails unless all counts are 0.
 */
public enum ViolationKind {
  LOST("lost", "acknowledged, and lost"),
  DUPLICATES("duplicates", "stored twice"),
  REORDERED("reordered", "stored or delivered out of order"),
  UNEXPECTED("unexpected", "read, but aborted or not in the log"),
  MISSED("missed", "never delivered to the consumer"),
  PARTIAL("partial", "transactions in only some partitions"),
  STALE("stale", "keys with an outdated value"),
  DIVERGED("diverged", "partitions whose replicas differ"),
  OVERLAP("overlap", "work of an entity's former owner"),
  NOT_LINEARIZABLE("notLinearizable", "keys or locks that are not linearizable"),
  HEALTHY_NODES_ENDED("healthyNodesEnded", "healthy nodes that exited"),
  INVARIANTS("invariants", "log lines that report a violated invariant"),
  STUCK("stuck", "not recovered, or not readable");

  private final String jsonField;
  private final String label;

  ViolationKind(String jsonField, String label) {
    this.jsonField = jsonField;
    this.label = label;
  }

  /** Returns the name of this kind's count in the JSON report. */
  public String jsonField() {
    return jsonField;
  }

  public String label() {
    return label;
  }
}
