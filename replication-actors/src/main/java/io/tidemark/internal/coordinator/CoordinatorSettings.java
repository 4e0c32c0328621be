package io.tidemark.internal.coordinator;

/**
 * Limits of a {@code Coordinator}.
 *
 * @param maxPendingReplies maximum number of unanswered requests
 * @param appendBytes maximum size of a batch
 * @param rewriteBytes number of bytes after which the whole state is written again, so that the
 *     older log can be deleted
 * @param retryBackoffMs pause before a batch is repeated that failed because too few replicas were
 *     in sync
 * @param maxRecordBytes the limit for the part of a record that clients can make grow
 */
public record CoordinatorSettings(
    int maxPendingReplies,
    int appendBytes,
    long rewriteBytes,
    int retryBackoffMs,
    int maxRecordBytes) {

  /** With records that fit into the batches of an internal topic. */
  public CoordinatorSettings(
      int maxPendingReplies, int appendBytes, long rewriteBytes, int retryBackoffMs) {
    this(maxPendingReplies, appendBytes, rewriteBytes, retryBackoffMs, 640 << 10);
  }

  public static final CoordinatorSettings DEFAULT =
      new CoordinatorSettings(10_000, 256 << 10, 4 << 20, 100);

  /** These limits, or lower ones for a transport with small frames. */
  public CoordinatorSettings within(int maxBatchBytes) {
    return new CoordinatorSettings(
        maxPendingReplies,
        appendBytes,
        rewriteBytes,
        retryBackoffMs,
        Math.min(maxRecordBytes, maxBatchBytes / 8 * 5));
  }
}
