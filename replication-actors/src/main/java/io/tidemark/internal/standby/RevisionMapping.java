package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.nio.ByteBuffer;

/**
 * Turns one leader's offsets into revisions (M21). Offsets return when a log loses its end, and
 * nothing in the cluster knows how far it had come. So each leader counts on from the time in
 * microseconds, which runs faster than a partition writes: a hybrid logical clock.
 *
 * @param base a record's revision is its offset plus this
 */
record RevisionMapping(int leaderEpoch, long base) {
  static final RevisionMapping NONE = new RevisionMapping(0, 0);
  static final int BYTES = Integer.BYTES + Long.BYTES;

  /** After a known loss, the clocks may be 30 days behind those of the lost leaders. */
  private static final long MARGIN = 30 * 86_400_000_000L;

  /** Those of the partition's new leader, whose first record gets the offset. */
  RevisionMapping next(PartitionState partition, long offset, long timeMs) {
    boolean hasLost =
        partition.uncleanEpoch() > leaderEpoch
            || partition.leaderEpoch() - leaderEpoch >= PartitionState.EPOCH_LEAP;
    long margin = hasLost ? MARGIN : 0;
    long byClock = timeMs * 1_000 + margin - offset;
    // Margins do not add up while the clocks are right. So a later restore of an older backup wins.
    return new RevisionMapping(partition.leaderEpoch(), byClock > base ? byClock : base + margin);
  }

  ByteBuffer bytes() {
    return ByteBuffer.allocate(BYTES).putInt(leaderEpoch).putLong(base).flip();
  }

  static RevisionMapping get(ByteBuffer in) {
    return new RevisionMapping(in.getInt(), in.getLong());
  }
}
