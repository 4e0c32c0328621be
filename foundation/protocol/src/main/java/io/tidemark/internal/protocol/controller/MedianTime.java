package io.tidemark.internal.protocol.controller;

/**
 * The median of the nodes' wall clocks, in milliseconds since the epoch. The controller returns it
 * with each heartbeat response, so that a node can tell whether its own clock is wrong. The median
 * is given as a range, whose ends differ only if the number of clocks is even and the two in the
 * middle disagree.
 *
 * @param clocks the number of clocks that were compared, or 0 if too few nodes have reported their
 *     time
 */
public record MedianTime(long earliestMs, long latestMs, int clocks) {
  public static final MedianTime NONE =
      new MedianTime(/* earliestMs= */ 0, /* latestMs= */ 0, /* clocks= */ 0);
}
