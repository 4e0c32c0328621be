package io.tidemark.management.internal.status;

/** Something that happened, with its time in milliseconds since the epoch. */
public record ClusterHistoryEvent(long timeMs, Severity severity, String text) {}
