package io.tidemark.coordinator;

/**
 * Limits of a {@code Coordinator}.
 *
 * @param maxPendingReplies maximum number of unanswered requests
 * @param appendBytes maximum size of a batch
 * @param rewriteBytes number of bytes after which the whole state is written again, so that the
 *     older log can be deleted
 * @param retryBackoffMs pause before a batch is repeated that failed because too few replicas were
 *     in sync
 */
public record CoordinatorSettings(
    int maxPendingReplies, int appendBytes, long rewriteBytes, int retryBackoffMs) {
  public static final CoordinatorSettings DEFAULT =
      new CoordinatorSettings(10_000, 256 << 10, 4 << 20, 100);
}
