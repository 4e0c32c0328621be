package io.tidemark.internal.protocol;

/**
 * Says how a client sends an operation to a state machine or to the replicated journal: as a
 * command, as a query with a certain consistency, or as a watch. A client has a queue for each
 * kind.
 */
public enum OperationKind {
  /** A command, which runs on the leader. */
  COMMAND,
  /** A linearizable query. */
  READ,
  /** A linearizable query that the client sends to the leader, even if it has a local replica. */
  READ_LEADER,
  /** A query that accepts stale data. */
  READ_LOCAL,
  /** A linearizable query whose reply waits for a change. */
  WATCH;

  /** Returns whether such a query sees all earlier commands, and waits for no further change. */
  public boolean isLinearizableRead() {
    return this == READ || this == READ_LEADER;
  }
}
