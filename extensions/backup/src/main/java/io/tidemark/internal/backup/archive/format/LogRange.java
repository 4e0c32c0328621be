package io.tidemark.internal.backup.archive.format;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the records of a partition at the offsets [{@code startOffset}, {@code endOffset}), in
 * order to decide which objects in the object store contain them.
 *
 * <p>Offsets alone are not enough, because after an unclean leader election the store can hold
 * different records for the same offset. Only one leader writes in an epoch, so the offset and the
 * leader epoch together are unambiguous.
 */
public record LogRange(long startOffset, long endOffset, LeaderEpochs epochs) {

  /**
   * Returns the range from a log's start up to the given offset, with all of the log's leader
   * epochs.
   */
  public static LogRange of(LogState log, long endOffset) {
    return new LogRange(log.startOffset(), endOffset, log.epochs());
  }

  /** Returns the range of a leader's log, including all records that it will append later. */
  public static LogRange unbounded(LogState log) {
    return new LogRange(log.startOffset(), Long.MAX_VALUE, log.epochs());
  }

  /**
   * Returns whether the object overlaps this range and has the same records there. Comparing the
   * epoch of the last common offset is enough, because two logs with the same epoch at an offset
   * are equal up to there (log matching, Raft §5.3). Uploads by deposed leaders therefore need no
   * fencing.
   */
  public boolean includes(ObjectName object) {
    long commonEndOffset = Math.min(object.endOffset(), endOffset);
    return Math.max(startOffset, object.firstOffset()) < commonEndOffset
        && epochs.epochAt(commonEndOffset - 1) == object.epochAt(commonEndOffset - 1);
  }

  /**
   * Returns the part of an object that belongs to this log, or null if none does. After an unclean
   * election, the log may share only the beginning of a merged object.
   */
  public @Nullable ObjectName partOf(ObjectName object) {
    if (includes(object)) {
      return object;
    }
    for (int i = object.ends().size() - 1; i >= 0; i--) {
      ObjectName.End epochEnd = object.ends().get(i);
      long commonEndOffset =
          Math.min(epochEnd.offset(), epochs.endOffsetFor(epochEnd.epoch(), endOffset).endOffset());
      if (object.canEndAt(commonEndOffset) && includes(object.upTo(commonEndOffset))) {
        return object.upTo(commonEndOffset);
      }
    }
    return null;
  }
}
