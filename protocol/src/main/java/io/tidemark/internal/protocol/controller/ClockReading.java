package io.tidemark.internal.protocol.controller;

/**
 * A node's wall clock, in a heartbeat.
 *
 * @param wallClockMs ms since the epoch
 * @param confirmed whether other clocks have agreed with it, and it has not jumped since
 */
public record ClockReading(long wallClockMs, boolean confirmed) {
  public static final ClockReading NONE = new ClockReading(-1, false);
}
