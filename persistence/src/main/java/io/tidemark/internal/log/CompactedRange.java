package io.tidemark.internal.log;

import java.nio.ByteBuffer;

/**
 * Describes which offsets of a replica's log the last compaction pass has covered, and which
 * tombstones it left to expire. The next pass continues from this result.
 *
 * <p>A pass removes a record because a later record supersedes it. The compacted log is therefore
 * only valid together with all records below the <em>cleaned high watermark</em>, the offset up to
 * which the pass treated the log as committed. A log that is truncated below that offset has to be
 * fetched again.
 *
 * <p>Invariant: {@code firstDirtyOffset} ≤ {@code endOffset} ≤ {@code highWatermark}.
 *
 * @param startOffset the log's start offset when the pass read it
 * @param endOffset the compacted batches cover all offsets from {@code startOffset} to this one
 * @param highWatermark the cleaned high watermark: the pass relied on all records below it
 * @param firstDirtyOffset the first offset whose record has not yet been used to remove older
 *     records with the same key
 * @param tombstonesRemovedBelow no pass has removed an expired tombstone at or above this offset
 * @param expiringTombstones the tombstones whose retention period ({@code delete.retention.ms}) is
 *     running
 */
public record CompactedRange(
    long startOffset,
    long endOffset,
    long highWatermark,
    long firstDirtyOffset,
    long tombstonesRemovedBelow,
    Tombstones expiringTombstones) {
  public static final CompactedRange NONE =
      new CompactedRange(
          /* startOffset= */ 0,
          /* endOffset= */ 0,
          /* highWatermark= */ 0,
          /* firstDirtyOffset= */ 0,
          /* tombstonesRemovedBelow= */ 0,
          Tombstones.NONE);

  static final int BYTES = 7 * Long.BYTES;

  /**
   * The tombstones below an offset. The values that they delete are already removed.
   *
   * @param sinceMs time of that removal on this replica's clock, ms since the epoch
   */
  public record Tombstones(long belowOffset, long sinceMs) {
    public static final Tombstones NONE = new Tombstones(0, 0);

    public boolean isEmpty() {
      return belowOffset == 0;
    }
  }

  /**
   * Returns this range after a repair has copied batches from another replica, which may have
   * compacted further. This log then also depends on the records that the other pass relied on.
   */
  public CompactedRange including(long otherHighWatermark, long otherTombstonesRemovedBelow) {
    return new CompactedRange(
        startOffset,
        endOffset,
        Math.max(highWatermark, otherHighWatermark),
        firstDirtyOffset,
        Math.max(tombstonesRemovedBelow, otherTombstonesRemovedBelow),
        expiringTombstones);
  }

  void put(ByteBuffer out) {
    out.putLong(startOffset).putLong(endOffset).putLong(highWatermark).putLong(firstDirtyOffset);
    out.putLong(tombstonesRemovedBelow)
        .putLong(expiringTombstones.belowOffset())
        .putLong(expiringTombstones.sinceMs());
  }

  static CompactedRange get(ByteBuffer in) {
    return new CompactedRange(
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        new Tombstones(in.getLong(), in.getLong()));
  }
}
