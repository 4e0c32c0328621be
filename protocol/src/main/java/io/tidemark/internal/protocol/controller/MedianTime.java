package io.tidemark.internal.protocol.controller;

/**
 * The median of the nodes' wall clocks, in milliseconds since the epoch. The controller returns it
 * with each heartbeat response, so that a node can tell whether its own clock is wrong. The
 * earliest and the latest time differ only if there is no single median.
 *
 * @param clocks how many were compared; 0 when the controller has heard too few
 */
public record MedianTime(long earliestMs, long latestMs, int clocks) {
  public static final MedianTime NONE = new MedianTime(0, 0, 0);
}
