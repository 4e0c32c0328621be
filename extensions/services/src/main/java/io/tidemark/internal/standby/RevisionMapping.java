package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.nio.ByteBuffer;

/**
 * Converts the log offsets of a state machine partition into revisions, which are version numbers
 * that keep increasing even if the log loses records. Revisions can therefore serve as fencing
 * tokens, with which an external system rejects a former holder of a lock (rule M21 in
 * docs/internals/modules.md). Each leader has its own mapping.
 *
 * <p>Offsets are reused after an unclean election or a restore from a backup, and no node may know
 * how high they had been. Each leader therefore starts its revisions no lower than the current time
 * in microseconds, which advances faster than a partition can append records. This is a hybrid
 * logical clock. After a known loss of records, the leader adds a margin of 30 days, so revisions
 * keep increasing unless the clocks have gone back by more than that.
 *
 * @param base the number that is added to a record's offset to obtain its revision
 */
record RevisionMapping(int leaderEpoch, long base) {
  static final RevisionMapping NONE = new RevisionMapping(0, 0);
  static final int BYTES = Integer.BYTES + Long.BYTES;

  /** The margin that is added after a known loss of records. */
  private static final long MARGIN_MICROS = DAYS.toMicros(30);

  /** Returns the mapping for the partition's new leader, whose next record gets this offset. */
  RevisionMapping forNewLeader(PartitionState partition, long offset, long timeMs) {
    // A leap of the leader epoch shows that the partition was restored or recovered by force.
    boolean hasLostRecords =
        partition.uncleanEpoch() > leaderEpoch
            || partition.leaderEpoch() - leaderEpoch >= PartitionState.EPOCH_LEAP;
    long margin = hasLostRecords ? MARGIN_MICROS : 0;
    long baseFromClock = MILLISECONDS.toMicros(timeMs) + margin - offset;
    // Prefer the clock-based value, so that margins do not accumulate while the clocks are right. A
    // later restore of an older backup, which knows none of those margins, then still gets higher
    // revisions.
    return new RevisionMapping(
        partition.leaderEpoch(), baseFromClock > base ? baseFromClock : base + margin);
  }

  ByteBuffer encode() {
    return ByteBuffer.allocate(BYTES).putInt(leaderEpoch).putLong(base).flip();
  }

  static RevisionMapping decode(ByteBuffer in) {
    return new RevisionMapping(in.getInt(), in.getLong());
  }
}
