package io.tidemark.management.status;

/** Something that happened, with its time in milliseconds since the epoch. */
public record Event(long timeMs, Severity severity, String text) {}
