package io.tidemark.machine.internal.core.timers;

/**
 * A partition's committed calls that have no result yet.
 *
 * @param oldestPendingMs the age of the oldest one, to about a second; 0 without one
 */
public record ExternalCallsStatus(long pending, long oldestPendingMs) {
  public static final ExternalCallsStatus NONE = new ExternalCallsStatus(0, 0);
}
