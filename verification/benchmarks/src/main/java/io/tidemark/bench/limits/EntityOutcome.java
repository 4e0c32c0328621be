package io.tidemark.bench.limits;

/** The result of an {@link EntityRequest}, ordered from the least to the most serious. */
enum EntityOutcome {
  DONE,
  /** A write failed, or the benchmark stopped the node. The request may be repeated. */
  NOT_ACKNOWLEDGED,
  /** A recovery failed, or a running node did not answer at all. */
  RECOVERY_FAILED,
  /** An acknowledged event is missing or has the wrong content. */
  DATA_LOST
}
