package io.tidemark.client;

/**
 * The group has no committed offset for a partition, and {@code offset-reset} tells the consumer to
 * fail in that case.
 */
public final class NoOffsetForPartitionException extends RuntimeException {
  NoOffsetForPartitionException(TopicPartition partition) {
    super(
        "the group has no committed offset for %s; commit one, or set offset-reset to earliest or latest"
            .formatted(partition));
  }
}
