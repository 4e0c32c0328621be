package io.tidemark.internal.protocol.controller;

/**
 * A node's wall-clock time, as sent in its heartbeat. The controller compares the readings of all
 * nodes and responds with a {@link MedianTime}, so that a node with a wrong clock can be detected.
 *
 * @param wallClockMs ms since the epoch
 * @param confirmed whether other clocks have agreed with it, and it has not jumped since
 */
public record ClockReading(long wallClockMs, boolean confirmed) {
  public static final ClockReading NONE = new ClockReading(-1, false);
}
