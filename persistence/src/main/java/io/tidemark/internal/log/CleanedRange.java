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
 * @param start the log's start offset when the pass read it
 * @param end the compacted batches cover all offsets from {@code startOffset} to this one
 * @param highWatermark the cleaned high watermark: the pass relied on all records below it
 * @param firstDirty the first offset whose record has not yet been used to remove older records
 *     with the same key
 * @param tombstonesRemovedBelow no pass has removed an expired tombstone at or above this offset
 * @param expiring the tombstones whose retention period ({@code delete.retention.ms}) is running
 */
public record CleanedRange(
    long start,
    long end,
    long highWatermark,
    long firstDirty,
    long tombstonesRemovedBelow,
    Tombstones expiring) {
  public static final CleanedRange NONE = new CleanedRange(/* startOffset= */ 0, /* endOffset= */ 0, /* highWatermark= */ 0, /* firstDirtyOffset= */ 0, /* tombstonesRemovedBelow= */ 0, Tombstones.NONE);

  static final int BYTES = 7 * Long.BYTES;

  /**
   * The tombstones below an offset. The values that they delete are already removed.
   *
   * @param since time of that removal on this replica's clock, ms since the epoch
   */
  public record Tombstones(long below, long since) {
    public static final Tombstones NONE = new Tombstones(0, 0);

    public boolean isEmpty() {
      return below == 0;
    }
  }

  /**
   * Returns this range after a repair has copied batches from another replica, which may have
   * compacted further. This log then also depends on the records that the other pass relied on.
   */
  public CleanedRange including(long otherHighWatermark, long otherTombstonesRemovedBelow) {
    return new CleanedRange(
        start,
        end,
        Math.max(highWatermark, otherHighWatermark),
        firstDirty,
        Math.max(tombstonesRemovedBelow, otherTombstonesRemovedBelow),
        expiring);
  }

  void put(ByteBuffer out) {
    out.putLong(start).putLong(end).putLong(highWatermark).putLong(firstDirty);
    out.putLong(tombstonesRemovedBelow).putLong(expiring.below()).putLong(expiring.since());
  }

  static CleanedRange get(ByteBuffer in) {
    return new CleanedRange(
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        in.getLong(),
        new Tombstones(in.getLong(), in.getLong()));
  }
}
