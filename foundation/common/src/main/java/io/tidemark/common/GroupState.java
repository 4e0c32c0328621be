package io.tidemark.common;

/** The state of a consumer group, named as in Kafka. */
public enum GroupState {
  /** The group has no members, but may have committed offsets. */
  EMPTY,
  /** The group is waiting for its members to rejoin. */
  PREPARING_REBALANCE,
  /** The members are waiting for their assignments. */
  COMPLETING_REBALANCE,
  /** Each member has its assignment. */
  STABLE
}
