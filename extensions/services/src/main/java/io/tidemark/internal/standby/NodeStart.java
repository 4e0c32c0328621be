package io.tidemark.internal.standby;

/**
 * Says when and how a node has started. Only a graceful shutdown leaves a current sample of states,
 * so the release check needs this to tell whether it has covered the records of the previous
 * process (M27).
 *
 * @param timestampMs records before this time, in ms since the epoch, may precede the start. It is
 *     {@link Long#MAX_VALUE} unless the storage directory is new, so that a wrong clock hides none
 * @param hasCurrentSamples false after a crash, after a shutdown that could not write all
 *     checkpoints, and with a new storage directory
 */
public record NodeStart(long timestampMs, boolean hasCurrentSamples) {
  /** For tests and simulations: a start that precedes all records. */
  public static final NodeStart BEFORE_ALL_RECORDS = new NodeStart(Long.MIN_VALUE, true);
}
