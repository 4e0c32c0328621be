package io.tidemark.machines.internal.core.timers;

/**
 * Counts the parked (failed and not yet resolved) timers, messages or external calls that share one
 * failure reason, so that an operator can retry or discard them as a group.
 *
 * @param id identifies the cause in an operator's requests, and is the same in all partitions
 * @param kind "call", "message" or "timer", or "work item" if the kind is unknown or mixed
 * @param command the stored name of the failing command or call
 * @param isMixed whether the items have different reasons, of which there were too many to give
 *     each its own cause
 * @param example the reason for which one of the items has failed
 */
public record ParkedWorkCause(
    String id, String kind, String command, boolean isMixed, long count, String example) {
  /** Adds the count that another partition reports for the same cause. */
  public ParkedWorkCause plus(ParkedWorkCause other) {
    return new ParkedWorkCause(id, kind, command, isMixed, count + other.count, example);
  }
}
