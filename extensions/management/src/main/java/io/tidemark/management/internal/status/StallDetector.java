package io.tidemark.management.internal.status;

import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.PartitionLag;
import java.util.OptionalLong;
import java.util.function.BiFunction;

/**
 * Watches one committed offset of a consumer group, and measures how long records have been waiting
 * behind it. Lag alone does not distinguish a busy consumer from a stuck one. A commit of another
 * offset replaces the detector.
 *
 * <p>It reports a stall only after it has seen that the waiting offsets contain real records, and
 * not only transaction markers or gaps left by compaction.
 */
final class StallDetector {
  /**
   * The coordinator and the leader report at different times, so a fresh commit can seem to be
   * outside the log. This is longer than a report may take.
   */
  private static final long REPORT_DELAY_MS = 4_000;

  private final long committed;

  /** Since when the offset has been beyond the log's end in every poll. */
  private OptionalLong beyondEndSinceMs = OptionalLong.empty();

  /** The offsets from the committed one up to this one are known to contain no record. */
  private long emptyUntil;

  /** Whether offsets have been waiting since {@link #waitingSinceMs}. */
  private boolean isWaiting;

  private long waitingSinceMs;

  /** The high watermark at {@link #waitingSinceMs}. */
  private long waitingUntilOffset;

  /** For how much of the wait a consumer has been able to commit. */
  private long consumerTimeMs;

  /** The time of the previous poll, if it found a consumer that was able to commit. */
  private OptionalLong consumerSeenMs = OptionalLong.empty();

  StallDetector(long committed) {
    this.committed = committed;
  }

  long committed() {
    return committed;
  }

  /**
   * Compares the offset with a log, whose report may be older than the commit. A new leader's high
   * watermark may also be below offsets that were read earlier, but the end of its log is not.
   */
  PartitionLag compareWith(ReplicaStatus log, long nowMs) {
    beyondEndSinceMs =
        committed > log.endOffset()
            ? OptionalLong.of(beyondEndSinceMs.orElse(nowMs))
            : OptionalLong.empty();
    boolean isBeyondEnd = nowMs - beyondEndSinceMs.orElse(nowMs) >= REPORT_DELAY_MS;
    return new PartitionLag(
        isBeyondEnd ? committed : Math.min(committed, log.highWatermark()),
        log.startOffset(),
        log.highWatermark());
  }

  /**
   * Records whether a consumer runs, or has joined during the wait and left without progress. A
   * consumer that was stopped on purpose had joined before the wait began.
   *
   * @return for how long that has been so, or nothing if there is no such consumer
   */
  OptionalLong observeConsumer(ListedGroup group, long nowMs) {
    boolean hasRejoined = group.sinceJoinMs() > 0 && group.sinceJoinMs() < nowMs - waitingSinceMs;
    if (group.members().isEmpty() && !hasRejoined) {
      forgetConsumer();
      return OptionalLong.empty();
    }
    consumerTimeMs += nowMs - consumerSeenMs.orElse(nowMs);
    consumerSeenMs = OptionalLong.of(nowMs);
    return OptionalLong.of(consumerTimeMs);
  }

  /** Notes that the leader or the coordinator is missing, which is not the consumer's fault. */
  void observeOutage() {
    consumerSeenMs = OptionalLong.empty();
  }

  private void forgetConsumer() {
    consumerTimeMs = 0;
    consumerSeenMs = OptionalLong.empty();
  }

  /** Returns false if all unread offsets are known to contain no record. */
  boolean mayHaveRecords(PartitionLag lag) {
    return emptyUntil < lag.highWatermark();
  }

  /** Returns whether offsets were deleted unread, unless they are known to have had no record. */
  boolean hasMissedRecords(PartitionLag lag) {
    return lag.isBelowStart() && emptyUntil < lag.startOffset();
  }

  /** Stops the measurement, because no consumer is expected to move this offset. */
  void reset() {
    isWaiting = false;
  }

  /**
   * Records an observation, and returns how long real records have been waiting. It returns 0 until
   * the log has been checked for them.
   *
   * @param checkAfterMs how long offsets must wait before the log is checked
   * @param contentLookup finds out what lies between two offsets
   */
  long observe(
      PartitionLag lag,
      long nowMs,
      long checkAfterMs,
      BiFunction<Long, Long, RangeContent> contentLookup) {
    if (!isWaiting || lag.lag(mayHaveRecords(lag)) == 0) {
      restart(lag, nowMs);
      return 0;
    }
    long waitedMs = nowMs - waitingSinceMs;
    if (waitedMs <= checkAfterMs) {
      return 0;
    }
    // The range must not follow the log's start: with each new range, a stalled group would look
    // healthy until the lookup has completed.
    return switch (contentLookup.apply(Math.max(committed, emptyUntil), waitingUntilOffset)) {
      case RECORDS -> waitedMs;
      case UNKNOWN -> 0;
      case OPEN_TRANSACTION -> {
        restart(lag, nowMs);
        yield 0;
      }
      case NOTHING -> {
        // If the offsets were deleted meanwhile, the lookup says nothing about what they contained.
        if (!hasMissedRecords(lag) || lag.startOffset() < waitingUntilOffset) {
          emptyUntil = Math.max(emptyUntil, waitingUntilOffset);
        }
        restart(lag, nowMs);
        yield 0;
      }
    };
  }

  private void restart(PartitionLag lag, long nowMs) {
    isWaiting = lag.lag(mayHaveRecords(lag)) > 0;
    waitingSinceMs = nowMs;
    waitingUntilOffset = lag.highWatermark();
    forgetConsumer();
  }
}
