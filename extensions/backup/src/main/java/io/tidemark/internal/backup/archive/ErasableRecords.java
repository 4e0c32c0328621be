package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ObjectName;

/**
 * Identifies the records of a partition that no retained backup needs any more. An object in the
 * store can hold both such records and needed ones, so {@link ObjectMergePass} uses these limits to
 * rewrite the object without the deleted data.
 *
 * @param startOffset the records below this offset are deleted in all retained backups
 * @param baseEndOffset below this offset, all retained backups use a compacted copy of the log (a
 *     base) instead of the original uploads
 * @param maxEpoch the highest leader epoch whose records may be erased. After an unclean leader
 *     election, a later epoch can have different records at the same offsets
 */
record ErasableRecords(long startOffset, long baseEndOffset, int maxEpoch) {
  static final ErasableRecords NOTHING =
      new ErasableRecords(/* startOffset= */ 0, /* baseEndOffset= */ 0, /* maxEpoch= */ -1);

  /** Returns the first offset to keep in the object, or its end offset if all may be erased. */
  long firstOffsetToKeep(ObjectName name) {
    long erasableBelow = name.base() == null ? Math.max(startOffset, baseEndOffset) : startOffset;
    return name.ends().stream()
        .filter(end -> end.epoch() <= maxEpoch)
        .mapToLong(end -> Math.min(erasableBelow, end.offset()))
        .reduce(name.firstOffset(), Math::max);
  }
}
