package io.tidemark.internal.archive.format;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;

/**
 * Identifies the records of a partition at the offsets [{@code startOffset}, {@code endOffset}), in order to
 * decide which objects in the object store contain them.
 *
 * <p>Offsets alone are not enough, because after an unclean leader election the store can hold
 * different records for the same offset. Only one leader writes in an epoch, so the offset and the
 * leader epoch together are unambiguous.
 */
public record LogRange(long start, long end, LeaderEpochs epochs) {

  /** Returns the range from a log's start up to the given offset, with all of the log's leader epochs. */
  public static LogRange of(LogState log, long end) {
    return new LogRange(log.startOffset(), end, log.epochs());
  }

  /** Returns the range of a leader's log, including all records that it will append later. */
  public static LogRange ledAs(LogState log) {
    return new LogRange(log.startOffset(), Long.MAX_VALUE, log.epochs());
  }

  /**
   * Returns whether the object overlaps this range and has the same records there. Comparing the
   * epoch of the last common offset is enough, because two logs with the same epoch at an offset
   * are equal up to there (log matching, Raft §5.3). Uploads by deposed leaders therefore need no
   * fencing.
   */
  public boolean includes(ObjectName object) {
    long until = Math.min(object.end(), end);
    return Math.max(start, object.first()) < until
        && epochs.epochAt(until - 1) == object.epochAt(until - 1);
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
      ObjectName.End each = object.ends().get(i);
      long until = Math.min(each.offset(), epochs.endOffsetFor(each.epoch(), end).endOffset());
      if (object.canEndAt(until) && includes(object.upTo(until))) {
        return object.upTo(until);
      }
    }
    return null;
  }
}
