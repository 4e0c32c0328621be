package io.tidemark.internal.storage.segment;

/**
 * Decides how large the journal's segment files are, and how much of a file is preallocated with
 * zeros. Segments start small and grow, so that thousands of small logs take little space while a
 * large log needs few files.
 *
 * @param initialBytes size of a log's first segment in bytes; a segment that fills up is followed
 *     by one of twice its size
 * @param maxBytes size of the largest segment, unless a single write is larger
 */
public record SegmentSizes(long initialBytes, long maxBytes) {
  private static final long MIN_STEP_BYTES = 64 * 1024;

  /** The most bytes to zero at once, because more would delay other writes. */
  private static final long MAX_STEP_BYTES = 512 * 1024;

  private static final int MIN_WRITES_PER_STEP = 8;

  /** The appends of a busy state machine type are larger, as is a producer's full batch. */
  private static final long MAX_SMALL_WRITE_BYTES = 8 * 1024;

  /**
   * Returns the capacity of the segment that follows one of the given size. Pass 0 for a log's
   * first segment.
   */
  public long nextCapacity(long previousBytes) {
    return previousBytes == 0
        ? initialBytes
        : Math.max(initialBytes, Math.min(maxBytes, previousBytes * 2));
  }

  /**
   * Returns whether a log with a last segment of this size should prepare the next one in advance.
   */
  public boolean shouldPrepareNext(long capacity) {
    return capacity >= maxBytes / 8;
  }

  /**
   * Returns how many bytes of a segment to fill with zeros at once. It is large enough that most
   * writes find zeroed space. It is small enough that most zeros are overwritten before the kernel
   * writes them to the disk.
   */
  static long preallocationStep(long capacity) {
    return Math.max(MIN_STEP_BYTES, Math.min(MAX_STEP_BYTES, capacity / 8));
  }

  /**
   * Returns how many bytes to fill with zeros after a write that found no zeroed space. Returns 0
   * after a large write: the disk would write most bytes twice, and only a few flushes would become
   * faster.
   */
  static long bytesToPreallocate(int writtenBytes, long capacity) {
    long step = preallocationStep(capacity);
    return writtenBytes > Math.min(step / MIN_WRITES_PER_STEP, MAX_SMALL_WRITE_BYTES) ? 0 : step;
  }
}
