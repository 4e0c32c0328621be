package io.tidemark.internal.protocol.controller;

/**
 * The median of the nodes' wall clocks, in ms since the epoch. The two times differ only in a tie.
 *
 * @param clocks how many were compared; 0 when the controller has heard too few
 */
public record MedianTime(long earliestMs, long latestMs, int clocks) {
  public static final MedianTime NONE = new MedianTime(0, 0, 0);
}
