package io.tidemark.internal.archive;

import io.tidemark.internal.archive.format.ObjectName;

/**
 * The records of a partition that no kept backup needs.
 *
 * @param start all of them have deleted the records below it
 * @param baseEnd all of them have a base for the records below it
 * @param epoch records of later epochs stay, because an unclean election may have brought them
 */
record ErasableRecords(long start, long baseEnd, int epoch) {
  static final ErasableRecords NOTHING = new ErasableRecords(0, 0, -1);

  /** The object's first offset that must stay; its end if none must. */
  long keptFrom(ObjectName name) {
    long below = name.base() == null ? Math.max(start, baseEnd) : start;
    return name.ends().stream()
        .filter(it -> it.epoch() <= epoch)
        .mapToLong(it -> Math.min(below, it.offset()))
        .reduce(name.first(), Math::max);
  }
}
