package io.tidemark.internal.journal.segment;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Maps sequence numbers to positions in a segment, with one point per 64 KiB. It grows when entries
 * are written, or read in order for the first time. Reads only use it to find a start position.
 */
public final class SparseIndex {
  private static final int SPACING = 64 * 1024;

  private long[] sequenceNrs = new long[4];
  private long[] positions = new long[4];
  private int size;

  /** Adds a point for this entry if it is far enough from the last point. */
  public synchronized void note(long sequenceNr, long position) {
    if (size > 0
        && (sequenceNr <= sequenceNrs[size - 1] || position < positions[size - 1] + SPACING)) {
      return;
    }
    if (size == sequenceNrs.length) {
      sequenceNrs = Arrays.copyOf(sequenceNrs, size * 2);
      positions = Arrays.copyOf(positions, size * 2);
    }
    sequenceNrs[size] = sequenceNr;
    positions[size] = position;
    size++;
  }

  /**
   * Removes the points at and after the position.
   *
   * @return whether any were removed
   */
  synchronized boolean dropFrom(long position) {
    int before = size;
    while (size > 0 && positions[size - 1] >= position) {
      size--;
    }
    return size < before;
  }

  /** The position of the last point at or before the sequence number, or the given default. */
  public synchronized long positionBefore(long sequenceNr, long otherwise) {
    return pointUpTo(sequenceNr, positions, otherwise);
  }

  /** The sequence number of the same point. */
  public synchronized long sequenceNrUpTo(long sequenceNr, long otherwise) {
    return pointUpTo(sequenceNr, sequenceNrs, otherwise);
  }

  private long pointUpTo(long sequenceNr, long[] values, long otherwise) {
    int found = Arrays.binarySearch(sequenceNrs, 0, size, sequenceNr);
    int point = found >= 0 ? found : -found - 2;
    return point < 0 ? otherwise : values[point];
  }

  /** The points as pairs of sequence number and position, big-endian. */
  synchronized ByteBuffer encode() {
    ByteBuffer bytes = ByteBuffer.allocate(size * 16);
    for (int i = 0; i < size; i++) {
      bytes.putLong(sequenceNrs[i]).putLong(positions[i]);
    }
    return bytes.flip();
  }

  public synchronized int size() {
    return size;
  }
}
