package io.tidemark.internal.coordinator;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Keeps a coordinator's log short by writing the state of each key again from time to time, because
 * the log is not compacted.
 *
 * <p>Invariant: the list contains every key with records before the cut-off offset. Therefore, the
 * list is created together with the batch at that offset. All records of keys that are created
 * later come after it.
 */
final class CoordinatorLogRewriter<R> {
  private final long leastBytes;
  private final Deque<String> left = new ArrayDeque<>();

  /** The records of one key may need more than one batch. */
  private final Deque<R> ofKey = new ArrayDeque<>();

  /** Number of bytes since the last rewrite's cut-off. */
  private long written;

  private long threshold;
  private boolean underWay;

  /** Offset of the first batch of this rewrite; −1 until it is committed. */
  private long cutOff = -1;

  /**
   * @param leastBytes minimum number of bytes between two rewrites
   */
  CoordinatorLogRewriter(long leastBytes) {
    this.leastBytes = leastBytes;
    this.threshold = leastBytes;
  }

  void written(CoordinatorRecord record) {
    written += record.estimatedBytes();
  }

  /**
   * The next batch is being created, and all earlier ones are committed.
   *
   * @param keys all existing keys
   */
  void nextBatch(Collection<String> keys) {
    if (!underWay && written >= threshold) {
      underWay = true;
      written = 0;
      left.addAll(keys);
    }
  }

  boolean hasNext() {
    return !left.isEmpty() || isWithinKey();
  }

  /** Returns whether records of a key remain. No newer record may overtake them. */
  boolean isWithinKey() {
    return !ofKey.isEmpty();
  }

  /** The next record to write; null for a key without state. */
  R next(Function<String, List<R>> stateOf) {
    if (ofKey.isEmpty()) {
      ofKey.addAll(stateOf.apply(left.poll()));
    }
    return ofKey.poll();
  }

  /**
   * A batch is committed.
   *
   * @return the offset before which the log can be deleted, if it has just become known
   */
  OptionalLong appended(long baseOffset) {
    if (!underWay) {
      return OptionalLong.empty();
    }
    if (cutOff < 0) {
      cutOff = baseOffset;
    }
    if (hasNext()) {
      return OptionalLong.empty();
    }
    long needed = cutOff;
    underWay = false;
    cutOff = -1;
    threshold = Math.max(leastBytes, 2 * written);
    return OptionalLong.of(needed);
  }
}
