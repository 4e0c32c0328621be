package io.tidemark.internal.log.compaction;

/**
 * The memory limits and I/O sizes of one log compaction pass, in bytes. They bound the heap that
 * compaction uses and how long it can delay producers. Simulations use tiny values to reach these
 * limits with few records.
 *
 * @param keyMapBytes memory for keys. If they do not fit, the pass reads the log several times
 * @param replacedRecordsBytes memory for the bit set of superseded records. If it is used up, the
 *     keys that are not in the key map are left for the next pass
 * @param readBytes size of one read, which is one step of the pass. From 512 KiB on, each buffer
 *     can start a cycle of the G1 collector
 * @param eventBytes the size of the compacted batches in one journal event. Producers' appends may
 *     have to wait while such an event is written
 * @param batchBytes size of a merged batch before compression
 */
public record CompactionSizes(
    int keyMapBytes, int replacedRecordsBytes, int readBytes, int eventBytes, int batchBytes) {
  public static final CompactionSizes DEFAULT =
      new CompactionSizes(32 << 20, 32 << 20, 448 << 10, 256 << 10, 16 << 10);

  private static final int MIN_EVENT_BYTES = 32 << 10;
  private static final int TARGET_EVENT_COUNT = 512;

  /** Returns these sizes with the key map and the bit set reduced to fit into the given memory. */
  public CompactionSizes limitedTo(long memoryBytes) {
    return new CompactionSizes(
        (int) Math.min(keyMapBytes, memoryBytes / 3 * 2),
        (int) Math.min(replacedRecordsBytes, memoryBytes / 6),
        readBytes,
        eventBytes,
        batchBytes);
  }

  /**
   * Returns the size of the compacted events for a log of this size. Small logs get small events,
   * because fetching a single record can read its whole event.
   */
  int eventBytesFor(long logBytes) {
    return (int) Math.min(eventBytes, Math.max(MIN_EVENT_BYTES, logBytes / TARGET_EVENT_COUNT));
  }
}
