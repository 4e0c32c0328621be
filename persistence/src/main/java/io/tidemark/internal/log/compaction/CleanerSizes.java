package io.tidemark.internal.log.compaction;

/**
 * The memory limits and I/O sizes of one log compaction pass, in bytes. They bound the heap that
 * compaction uses and how long it can delay producers. Simulations use tiny values to reach these
 * limits with few records.
 *
 * @param map memory for keys. If they do not fit, the pass reads the log several times
 * @param replacedRecords memory for the bit set of superseded records. If it is used up, the
 *     remaining records are left for the next pass
 * @param read size of one read, which is one step of the pass. From 512 KiB on, each buffer can
 *     start a cycle of the G1 collector
 * @param event the size of the compacted batches in one journal event. Producers' appends may have
 *     to wait while such an event is written
 * @param batch size of a merged batch before compression
 */
public record CleanerSizes(int map, int replacedRecords, int read, int event, int batch) {
  public static final CleanerSizes DEFAULT =
      new CleanerSizes(32 << 20, 32 << 20, 448 << 10, 256 << 10, 16 << 10);

  private static final int LEAST_EVENT = 32 << 10;
  private static final int EVENTS = 512;

  /** Returns these sizes with the key map and the bit set reduced to fit into the given memory. */
  public CleanerSizes within(long memory) {
    return new CleanerSizes(
        (int) Math.min(map, memory / 3 * 2),
        (int) Math.min(replacedRecords, memory / 6),
        read,
        event,
        batch);
  }

  /**
   * Returns the size of the compacted events for a log of this size. Small logs get small events,
   * because fetching a single record can read its whole event.
   */
  int eventFor(long logBytes) {
    return (int) Math.min(event, Math.max(LEAST_EVENT, logBytes / EVENTS));
  }
}
