package io.tidemark.internal.coordinator;

/**
 * The limits that bound the memory and log size of a {@code Coordinator}, which keeps state such as
 * consumer groups or transactions in memory and writes each change to a partition of an internal
 * topic.
 *
 * @param maxPendingReplies maximum number of requests that wait for their response
 * @param appendBytes the size at which the coordinator stops adding records to one write. The last
 *     change that is added may exceed it
 * @param rewriteBytes the minimum size of the log before the whole state is written again, so that
 *     the older records can be deleted
 * @param retryBackoffMs pause before a batch is repeated that failed because too few replicas were
 *     in sync
 * @param maxRecordBytes maximum size of the client-supplied contents of one record, such as a
 *     consumer group's offsets or a transaction's list of partitions
 */
public record CoordinatorSettings(
    int maxPendingReplies,
    int appendBytes,
    long rewriteBytes,
    int retryBackoffMs,
    int maxRecordBytes) {

  /** Uses the default maximum record size, which fits into the batches of an internal topic. */
  public CoordinatorSettings(
      int maxPendingReplies, int appendBytes, long rewriteBytes, int retryBackoffMs) {
    this(maxPendingReplies, appendBytes, rewriteBytes, retryBackoffMs, 640 << 10);
  }

  public static final CoordinatorSettings DEFAULT =
      new CoordinatorSettings(
          /* maxPendingReplies= */ 10_000,
          /* appendBytes= */ 256 << 10,
          /* rewriteBytes= */ 4 << 20,
          /* retryBackoffMs= */ 100);

  /**
   * Returns these settings with the maximum record size lowered, if necessary, to fit the given
   * batch size.
   */
  public CoordinatorSettings limitedToBatchSize(int maxBatchBytes) {
    return new CoordinatorSettings(
        maxPendingReplies,
        appendBytes,
        rewriteBytes,
        retryBackoffMs,
        Math.min(maxRecordBytes, maxBatchBytes / 8 * 5));
  }
}
