package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * The group has no committed offset for a partition, and {@code offset-reset} tells the consumer to
 * fail in that case.
 *
 * <p>The error code is {@link ErrorCode#NO_COMMITTED_OFFSET}.
 */
public final class NoOffsetForPartitionException extends TidemarkException {
  NoOffsetForPartitionException(TopicPartition partition) {
    super(
        ErrorCode.NO_COMMITTED_OFFSET,
        "the group has no committed offset for %s; commit one, or set offset-reset to earliest or latest"
            .formatted(partition));
  }
}
