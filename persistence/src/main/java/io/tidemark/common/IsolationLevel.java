package io.tidemark.common;

/** Decides whether a reader sees the records of open and aborted transactions (KIP-98). */
public enum IsolationLevel {
  /** All replicated records, as soon as possible. */
  READ_UNCOMMITTED,
  /**
   * Records of committed transactions, and those outside of transactions. An open transaction holds
   * back all later records of its partitions.
   */
  READ_COMMITTED
}
