package io.tidemark.machines.internal.core.timers;

/**
 * The backlog of a partition's external calls (side effects such as HTTP requests) that have no
 * result yet, as reported in metrics and by the status command.
 *
 * @param oldestPendingMs the age of the oldest one, to about a second; 0 without one
 */
public record ExternalCallsStatus(long pending, long oldestPendingMs) {
  public static final ExternalCallsStatus NONE = new ExternalCallsStatus(0, 0);
}
