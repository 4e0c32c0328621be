package io.tidemark.bench.accounts;

/**
 * Detects that two actors served the same sharded entity at the same time, which failover must
 * never allow. A test keeps one detector per entity, and passes it the timestamps from every reply.
 *
 * <p>Each incarnation of the actor is identified by the time of its first message. An overlap
 * exists if an older incarnation replied after that time. All times come from {@link
 * System#nanoTime}, which the processes of one host share, so the order in which replies arrive
 * does not matter.
 */
final class DuplicateEntityDetector {
  private boolean any;
  private long newest;
  private long lastWork;

  /** Returns whether an incarnation has worked after a later one began. */
  boolean overlaps(long incarnation, long workedAt) {
    if (any && incarnation - newest < 0) {
      return workedAt - newest > 0;
    }
    boolean isNew = !any || incarnation != newest;
    boolean overlaps = any && isNew && lastWork - incarnation > 0;
    lastWork = isNew || workedAt - lastWork > 0 ? workedAt : lastWork;
    newest = incarnation;
    any = true;
    return overlaps;
  }
}
