package io.tidemark.internal.log;

import java.nio.ByteBuffer;

/**
 * Records how far a replica has erased deleted and overwritten data from its files. Such data must
 * be gone within {@code max.compaction.lag.ms}, and this record determines when the next compaction
 * pass is due to achieve that. The record is stored in the log, so that a restart neither postpones
 * the deadline nor causes another rewrite. Times are in ms since the epoch.
 *
 * @param erasedUntilMs all deletions that this replica received before this time have been carried
 *     out; 0 if no such time is known
 * @param firstDirtyOffset the first offset whose record has not yet been used to erase older values
 *     of its key
 * @param completed the start time and log end offset of the newest pass whose removed records are
 *     gone from all files
 * @param pending the start time and log end offset of a pass that may have had to stop early, at an
 *     open transaction or at records that were not backed up yet. It becomes {@code completed} once
 *     the log has been compacted up to that offset
 * @param remains the tombstones and stored command replies that may still reveal deleted data, and
 *     that a later pass must erase
 */
public record ErasureProgress(
    long erasedUntilMs, long firstDirtyOffset, Pass completed, Pass pending, Remains remains) {
  public static final ErasureProgress NONE =
      new ErasureProgress(0, 0, Pass.NONE, Pass.NONE, new Remains(0, false));

  static final int BYTES = 7 * Long.BYTES + 1;

  /** The log's end offset and the time at the start of a compaction pass. */
  public record Pass(long endOffset, long startedAtMs) {
    static final Pass NONE = new Pass(0, 0);
  }

  /**
   * Records that may reveal deleted data, but were still needed when that data was removed.
   *
   * @param repliesBelow the replies in client sessions below this offset may quote removed data, so
   *     they must be erased once they are obsolete
   * @param hasTombstones whether the log may have tombstones with the application's keys
   */
  public record Remains(long repliesBelow, boolean hasTombstones) {}

  /**
   * Returns a copy which records that all deletions received before this time have been carried
   * out.
   */
  public ErasureProgress withErasedUntil(long timeMs) {
    return new ErasureProgress(timeMs, firstDirtyOffset, completed, pending, remains);
  }

  public ErasureProgress with(Remains other) {
    return new ErasureProgress(erasedUntilMs, firstDirtyOffset, completed, pending, other);
  }

  /**
   * Forgets progress beyond a truncation, because the truncated offsets will be reused for records
   * that no pass has seen.
   */
  ErasureProgress truncatedTo(long endOffset) {
    if (endOffset >= Math.max(firstDirtyOffset, pending.endOffset())) {
      return this;
    }
    return new ErasureProgress(
        erasedUntilMs, Math.min(firstDirtyOffset, endOffset), Pass.NONE, Pass.NONE, remains);
  }

  void put(ByteBuffer out) {
    out.putLong(erasedUntilMs).putLong(firstDirtyOffset);
    out.putLong(completed.endOffset()).putLong(completed.startedAtMs());
    out.putLong(pending.endOffset()).putLong(pending.startedAtMs());
    out.putLong(remains.repliesBelow()).put((byte) (remains.hasTombstones() ? 1 : 0));
  }

  static ErasureProgress get(ByteBuffer in) {
    return new ErasureProgress(
        in.getLong(),
        in.getLong(),
        new Pass(in.getLong(), in.getLong()),
        new Pass(in.getLong(), in.getLong()),
        new Remains(in.getLong(), in.get() != 0));
  }
}
