package io.tidemark.internal.entityjournal.state;

import io.tidemark.internal.entityjournal.state.OffsetRangeIndex.Range;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers the highest timestamp of the events and states in each block of a partition's offsets,
 * so that a query that starts at a time need not read the older records. The log's own time index
 * cannot do that, because queries go by the clocks of the writing nodes, which may be far off.
 *
 * <p>Blocks are merged as they age, so their number grows only with the logarithm of the log's
 * size. Invariant: no record has a higher timestamp than its block.
 */
final class TimestampIndex {
  /** The timestamp of a record that no query may skip. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private static final int MIN_BLOCK_OFFSETS = 64;

  /** A merged block is at most as long as its distance from the log's end, divided by this. */
  private static final int AGE_PER_OFFSET = 32;

  private static final int BLOCKS_BETWEEN_MERGES = 256;

  /** The offsets from {@code start} up to the next block. */
  private record Block(long start, long maxTimestamp) {
    Block including(long timestamp) {
      return timestamp > maxTimestamp ? new Block(start, timestamp) : this;
    }
  }

  private List<Block> blocks = new ArrayList<>();
  private int blocksAfterMerge;

  /** Records the highest timestamp in a record. Offsets must not decrease between calls. */
  void add(long offset, long timestamp) {
    if (!blocks.isEmpty() && offset - blocks.getLast().start() < MIN_BLOCK_OFFSETS) {
      blocks.set(blocks.size() - 1, blocks.getLast().including(timestamp));
      return;
    }
    blocks.add(new Block(offset, timestamp));
    if (blocks.size() > blocksAfterMerge + BLOCKS_BETWEEN_MERGES) {
      mergeOldBlocks(offset);
    }
  }

  private void mergeOldBlocks(long lastOffset) {
    List<Block> merged = new ArrayList<>(List.of(blocks.getFirst()));
    for (int i = 1; i < blocks.size(); i++) {
      long end = endOf(i);
      if (end - merged.getLast().start() <= (lastOffset - end) / AGE_PER_OFFSET) {
        merged.add(merged.removeLast().including(blocks.get(i).maxTimestamp()));
      } else {
        merged.add(blocks.get(i));
      }
    }
    blocks = merged;
    blocksAfterMerge = merged.size();
  }

  private long endOf(int blockIndex) {
    return blockIndex + 1 < blocks.size() ? blocks.get(blockIndex + 1).start() : Long.MAX_VALUE;
  }

  /**
   * Returns the first range at or after an offset that may contain a record with at least this
   * timestamp, or {@link Range#NONE}.
   */
  Range nextRange(long minTimestamp, long fromOffset) {
    int firstLaterBlock = BinarySearch.firstIndex(blocks, it -> it.start() > fromOffset);
    for (int i = Math.max(0, firstLaterBlock - 1); i < blocks.size(); i++) {
      if (blocks.get(i).maxTimestamp() >= minTimestamp) {
        return new Range(Math.max(fromOffset, blocks.get(i).start()), endOf(i));
      }
    }
    return Range.NONE;
  }

  /** Returns the highest timestamp of the offset's block, or −1 before the first block. */
  long maxTimestampAround(long offset) {
    int firstLaterBlock = BinarySearch.firstIndex(blocks, it -> it.start() > offset);
    return firstLaterBlock == 0 ? -1 : blocks.get(firstLaterBlock - 1).maxTimestamp();
  }

  int blockCount() {
    return blocks.size();
  }

  void writeCheckpoint(FieldWriter out) {
    out.writeList(
        blocks, (blockOut, it) -> blockOut.writeVarlong(it.start).writeVarlong(it.maxTimestamp));
  }

  void readCheckpoint(FieldReader in) {
    in.readList(it -> new Block(it.readVarlong(), it.readVarlong()))
        .forEach(it -> add(it.start(), it.maxTimestamp()));
  }
}
