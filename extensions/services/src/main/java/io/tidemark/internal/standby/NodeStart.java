package io.tidemark.internal.standby;

/**
 * Says when and how a node has started. Only a graceful shutdown leaves a current sample of states,
 * so the release check needs this to tell whether it has covered the records of the previous
 * process (M27).
 *
 * @param timestampMs when the actor system started, in ms since the epoch
 * @param followsGracefulShutdown false after a crash, and with a new storage directory
 */
public record NodeStart(long timestampMs, boolean followsGracefulShutdown) {
  /** For tests and simulations: a start that precedes all records. */
  public static final NodeStart BEFORE_ALL_RECORDS = new NodeStart(Long.MIN_VALUE, true);
}
