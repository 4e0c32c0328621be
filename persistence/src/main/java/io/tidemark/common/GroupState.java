package io.tidemark.common;

/** The state of a group, with Kafka's names. */
public enum GroupState {
  /** It has no members. */
  EMPTY,
  /** It waits for its members to join again. */
  PREPARING_REBALANCE,
  /** Its members wait for their assignments. */
  COMPLETING_REBALANCE,
  /** Each member has its assignment. */
  STABLE
}
