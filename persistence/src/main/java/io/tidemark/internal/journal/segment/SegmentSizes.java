package io.tidemark.internal.journal.segment;

/**
 * Decides how large the journal's segment files are, and how much of a file is preallocated with
 * zeros. Segments start small and grow, so that thousands of small logs take little space while a
 * large log needs few files.
 *
 * @param initial size of a log's first segment in bytes; a segment that fills up is followed by one
 *     of twice its size
 * @param max size of the largest segment, unless a single write is larger
 */
public record SegmentSizes(long initial, long max) {
  private static final long SMALLEST_STEP = 64 * 1024;

  /** The most bytes to zero at once, because more would delay other writes. */
  private static final long LARGEST_STEP = 512 * 1024;

  private static final int LEAST_WRITES_IN_STEP = 8;

  /** Half of a producer's default batch size, so that a full batch counts as a large write. */
  private static final long LARGEST_SMALL_WRITE = 32 * 1024;

  /** Returns the capacity of the segment that follows one of the given size. Pass 0 for a log's first segment. */
  public long next(long last) {
    return last == 0 ? initial : Math.max(initial, Math.min(max, last * 2));
  }

  /**
   * Returns whether a log with a last segment of this size should prepare the next one in advance.
   */
  public boolean isLarge(long capacity) {
    return capacity >= max / 8;
  }

  /**
   * Returns how many bytes of a segment to fill with zeros at once. It is large enough that most writes find zeroed space. It is
   * small enough that most zeros are overwritten before the kernel writes them to the disk.
   */
  static long step(long capacity) {
    return Math.max(SMALLEST_STEP, Math.min(LARGEST_STEP, capacity / 8));
  }

  /**
   * Returns how many bytes to fill with zeros after a write that found no zeroed space. Returns 0 after a large
   * write: the disk would write most bytes twice, and only a few flushes would become faster.
   */
  static long zerosBehind(int written, long capacity) {
    long step = step(capacity);
    return written > Math.min(step / LEAST_WRITES_IN_STEP, LARGEST_SMALL_WRITE) ? 0 : step;
  }
}
