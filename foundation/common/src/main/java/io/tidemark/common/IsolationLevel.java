package io.tidemark.common;

/** Decides whether a reader sees the records of open and aborted transactions (KIP-98). */
public enum IsolationLevel {
  /** Shows every replicated record, even if its transaction is still open or was aborted. */
  READ_UNCOMMITTED,
  /**
   * Shows only non-transactional records and the records of committed transactions. An open
   * transaction holds back all later records in its partitions.
   */
  READ_COMMITTED
}
