package io.tidemark.internal.log.index;

import io.tidemark.internal.record.encoding.BinarySearch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Maps each leader epoch in a replica's log to its first offset, like Kafka's {@code
 * leader-epoch-checkpoint} file (KIP-101, KIP-279). After a failover, followers and the new leader
 * compare these offsets to find where their logs diverge, and thus where to truncate.
 *
 * <p>Immutable. Invariant: entries are strictly increasing in both epoch and start offset.
 */
public final class LeaderEpochs {

  /** The first offset that was written in an epoch. */
  public record Entry(int epoch, long startOffset) {}

  /** The end offset of an epoch; {@link #UNDEFINED} when it is unknown. */
  public record OffsetsForLeaderEpoch(int epoch, long endOffset) {
    public static final OffsetsForLeaderEpoch UNDEFINED = new OffsetsForLeaderEpoch(-1, -1);

    public boolean isDefined() {
      return endOffset >= 0;
    }
  }

  /** The size of one entry in the result of {@link #encode}. */
  public static final int ENTRY_BYTES = Integer.BYTES + Long.BYTES;

  public static final LeaderEpochs EMPTY = new LeaderEpochs(List.of());

  private final List<Entry> entries;

  private LeaderEpochs(List<Entry> entries) {
    this.entries = entries;
  }

  /**
   * Creates the mapping from its entries, oldest epoch first.
   *
   * @throws IllegalArgumentException when the entries are not strictly increasing
   */
  public static LeaderEpochs of(List<Entry> entries) {
    for (int i = 1; i < entries.size(); i++) {
      Entry previous = entries.get(i - 1);
      Entry entry = entries.get(i);
      if (entry.epoch() <= previous.epoch() || entry.startOffset() <= previous.startOffset()) {
        throw new IllegalArgumentException(
            "leader epochs not increasing: " + List.of(previous, entry));
      }
    }
    return new LeaderEpochs(List.copyOf(entries));
  }

  /** Reads the result of {@link #encode}, and leaves the buffer's position unchanged. */
  public static LeaderEpochs decode(ByteBuffer bytes) {
    List<Entry> entries = new ArrayList<>();
    for (ByteBuffer in = bytes.duplicate(); in.hasRemaining(); ) {
      entries.add(new Entry(in.getInt(), in.getLong()));
    }
    return of(entries);
  }

  /**
   * Serializes each entry as its epoch and its start offset, oldest epoch first. A leader reports
   * its epochs for a backup in this format, and the backup's manifest stores them in it.
   */
  public ByteBuffer encode() {
    ByteBuffer out = ByteBuffer.allocate(ENTRY_BYTES * entries.size());
    entries.forEach(entry -> out.putInt(entry.epoch()).putLong(entry.startOffset()));
    return out.flip();
  }

  public List<Entry> entries() {
    return entries;
  }

  public boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns the latest known epoch, or −1 when none is known. */
  public int latest() {
    return entries.isEmpty() ? -1 : entries.get(entries.size() - 1).epoch();
  }

  /**
   * Records that {@code epoch} starts at {@code startOffset}. Removes the entries that contradict
   * this by having a higher epoch, or by starting at or after that offset. They belong to a part of
   * the log that was truncated or left empty.
   */
  public LeaderEpochs assign(int epoch, long startOffset) {
    if (!entries.isEmpty()) {
      Entry last = entries.get(entries.size() - 1);
      if (last.epoch() == epoch && startOffset >= last.startOffset()) {
        return this;
      }
    }
    List<Entry> kept = new ArrayList<>(entries.size() + 1);
    for (Entry entry : entries) {
      if (entry.epoch() < epoch && entry.startOffset() < startOffset) {
        kept.add(entry);
      }
    }
    kept.add(new Entry(epoch, startOffset));
    return new LeaderEpochs(List.copyOf(kept));
  }

  /** Removes the epochs that start at or after the log's new end. */
  public LeaderEpochs truncateFromEnd(long endOffset) {
    if (entries.isEmpty() || entries.get(entries.size() - 1).startOffset() < endOffset) {
      return this;
    }
    return new LeaderEpochs(
        entries.stream().filter(entry -> entry.startOffset() < endOffset).toList());
  }

  /**
   * Moves the start of the epoch that contains the log's new start offset to that offset, and
   * removes earlier epochs.
   */
  public LeaderEpochs truncateFromStart(long startOffset) {
    int nextIndex = BinarySearch.firstIndex(entries, entry -> entry.startOffset() > startOffset);
    if (nextIndex == 0) {
      return this;
    }
    List<Entry> kept = new ArrayList<>(entries.subList(nextIndex - 1, entries.size()));
    kept.set(0, new Entry(kept.get(0).epoch(), startOffset));
    return new LeaderEpochs(List.copyOf(kept));
  }

  /**
   * Returns the end offset of {@code epoch} in this log: the start of the next higher epoch, or the
   * log's end for the latest epoch. The epoch in the result is the highest known one that is not
   * above the requested one. It tells the follower where to continue its search (KIP-279).
   */
  public OffsetsForLeaderEpoch endOffsetFor(int epoch, long logEndOffset) {
    if (entries.isEmpty() || epoch < 0 || epoch > latest()) {
      return OffsetsForLeaderEpoch.UNDEFINED;
    }
    if (epoch == latest()) {
      return new OffsetsForLeaderEpoch(epoch, logEndOffset);
    }
    int nextIndex = BinarySearch.firstIndex(entries, entry -> entry.epoch() > epoch);
    int floorEpoch = nextIndex == 0 ? epoch : entries.get(nextIndex - 1).epoch();
    return new OffsetsForLeaderEpoch(floorEpoch, entries.get(nextIndex).startOffset());
  }

  /** Returns the epoch of the record at {@code offset}, or −1 when it is unknown. */
  public int epochAt(long offset) {
    int nextIndex = BinarySearch.firstIndex(entries, entry -> entry.startOffset() > offset);
    return nextIndex == 0 ? -1 : entries.get(nextIndex - 1).epoch();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof LeaderEpochs that && entries.equals(that.entries);
  }

  @Override
  public int hashCode() {
    return entries.hashCode();
  }

  @Override
  public String toString() {
    return entries.toString();
  }
}
