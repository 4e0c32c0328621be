package io.tidemark.bench.accounts;

/**
 * Detects two actors that work for one account at the same time. An incarnation is named by the
 * time of its first message. All times are from {@link System#nanoTime}, which the processes of one
 * machine share. The order in which the answers arrive does not matter.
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
