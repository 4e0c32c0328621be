package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import io.tidemark.client.PartitionReader.ReadPosition;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The position after the last record that a {@link PartitionFeed} has emitted. The stream advances
 * the position while the consumer's actor may stop it, and one atomic value decides that race.
 *
 * <p>Invariant: after {@link #stop}, the position never advances.
 */
final class EmittedPosition {
  private static final ReadPosition NOTHING_EMITTED = new ReadPosition(-1, -1);
  private static final ReadPosition STOPPED = new ReadPosition(-2, -1);

  private final AtomicReference<ReadPosition> current = new AtomicReference<>(NOTHING_EMITTED);
  private volatile ReadPosition finalPosition = NOTHING_EMITTED;

  /** Moves to this position, and returns true, unless the feed has been stopped. */
  boolean tryAdvanceTo(ReadPosition next) {
    // Update atomically, so that only a stop rejects the record, and not a concurrent update by a
    // cancelled run that is still emitting.
    return current.accumulateAndGet(next, (old, updated) -> old == STOPPED ? old : updated)
        != STOPPED;
  }

  boolean isBefore(ReadPosition position) {
    return requireNonNull(current.get()).offset() < position.offset();
  }

  /** Returns whether the feed has neither emitted a record nor been stopped. */
  boolean isAtStart() {
    return current.get() == NOTHING_EMITTED;
  }

  void stop() {
    ReadPosition last = current.getAndSet(STOPPED);
    if (last != STOPPED) {
      finalPosition = last;
    }
  }

  boolean isStopped() {
    return current.get() == STOPPED;
  }

  /** Returns the position at the time of {@link #stop}, or null if no record was emitted. */
  @Nullable ReadPosition finalPosition() {
    ReadPosition last = finalPosition;
    return last == NOTHING_EMITTED ? null : last;
  }
}
