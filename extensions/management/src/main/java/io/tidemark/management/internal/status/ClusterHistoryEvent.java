package io.tidemark.management.internal.status;

/**
 * One line in the dashboard's list of recent events, such as a leader election or a node failure.
 *
 * @param timeMs when it happened, in milliseconds since the epoch
 */
public record ClusterHistoryEvent(long timeMs, Severity severity, String text) {}
