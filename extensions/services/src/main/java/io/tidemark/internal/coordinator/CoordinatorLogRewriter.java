package io.tidemark.internal.coordinator;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the log of a consumer group or transaction coordinator short, so that replaying it after a
 * failover stays fast.
 *
 * <p>The log is not compacted. Instead, when it has reached a minimum size and has doubled since
 * the last rewrite, the current state of every key (a group ID or transactional ID) is appended
 * again, spread over several batches. Everything before the first of these batches, the cut-off
 * offset, can then be deleted.
 *
 * <p>Invariant: every existing key with records before the cut-off offset is rewritten, because the
 * keys are listed at the moment when the batch at that offset is built.
 */
final class CoordinatorLogRewriter<R> {
  private final long minBytes;
  private final Deque<String> remainingKeys = new ArrayDeque<>();

  /**
   * The unwritten records of the key that is being rewritten, which may need more than one batch.
   */
  private final Deque<R> remainingRecordsOfKey = new ArrayDeque<>();

  /** The number of bytes that have been written since the last rewrite began. */
  private long writtenBytes;

  private long thresholdBytes;
  private boolean isRewriting;

  /** Offset of the first batch of this rewrite; −1 until it is committed. */
  private long cutOffOffset = -1;

  /**
   * Creates a rewriter that starts its first rewrite when the log has reached the minimum size.
   *
   * @param minBytes minimum number of bytes between two rewrites
   */
  CoordinatorLogRewriter(long minBytes) {
    this.minBytes = minBytes;
    this.thresholdBytes = minBytes;
  }

  void countWritten(CoordinatorRecord record) {
    writtenBytes += record.estimatedBytes();
  }

  /**
   * Starts a rewrite if one is due. Call this before building a batch, when all earlier batches are
   * committed.
   *
   * @param keys all existing keys
   */
  void maybeStartRewrite(Collection<String> keys) {
    if (!isRewriting && writtenBytes >= thresholdBytes) {
      isRewriting = true;
      writtenBytes = 0;
      remainingKeys.addAll(keys);
    }
  }

  boolean hasNext() {
    return !remainingKeys.isEmpty() || hasPartlyRewrittenKey();
  }

  /**
   * Returns whether a key is only partly rewritten. Newer records must wait, or the key's
   * remaining, older records would overwrite them on replay.
   */
  boolean hasPartlyRewrittenKey() {
    return !remainingRecordsOfKey.isEmpty();
  }

  /**
   * Returns the next record to rewrite, or null if the next key has been deleted since the rewrite
   * began.
   */
  @Nullable R next(Function<String, List<R>> stateOf) {
    if (remainingRecordsOfKey.isEmpty()) {
      remainingRecordsOfKey.addAll(stateOf.apply(remainingKeys.poll()));
    }
    return remainingRecordsOfKey.poll();
  }

  /**
   * Records that a batch is committed, and ends the rewrite if that was its last batch.
   *
   * @return the offset before which the log can be deleted, if it has just become known
   */
  OptionalLong handleBatchCommitted(long baseOffset) {
    if (!isRewriting) {
      return OptionalLong.empty();
    }
    if (cutOffOffset < 0) {
      cutOffOffset = baseOffset;
    }
    if (hasNext()) {
      return OptionalLong.empty();
    }
    long firstNeededOffset = cutOffOffset;
    isRewriting = false;
    cutOffOffset = -1;
    thresholdBytes = Math.max(minBytes, 2 * writtenBytes);
    return OptionalLong.of(firstNeededOffset);
  }
}
