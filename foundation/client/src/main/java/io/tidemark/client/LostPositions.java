package io.tidemark.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Explains to the application why a consumer's position is no longer in the log, and finds the
 * position at which a group continues once the application has accepted that.
 */
final class LostPositions {
  private LostPositions() {}

  /**
   * Returns the failure of a consumer whose offset is out of range.
   *
   * @param groupId the group whose offsets the consumer starts at, or empty
   */
  static OffsetOutOfRangeException explain(
      OffsetOutOfRangeException failure, TopicPartition partition, long logStart, String groupId) {
    String reason;
    if (failure.hasForeignEpoch()) {
      reason =
          "that offset has a leader epoch that the partition has never reached, so it probably comes from another cluster";
    } else if (failure.offset() < logStart) {
      reason = "retention or an operator has deleted the unread records before offset " + logStart;
      if (!groupId.isEmpty()) {
        reason +=
            " (a record that the stream has dropped without committing its offset counts as unread)";
      }
    } else {
      reason = "the log ends before that offset";
    }
    return new OffsetOutOfRangeException(
        failure, messageOf(partition, failure.offset(), reason, groupId));
  }

  /** Returns the failure of a consumer that has read records which the log no longer has. */
  static LogTruncationException explain(
      LogTruncationException failure, TopicPartition partition, String groupId) {
    String reason =
        "an unclean leader election or a restore has replaced the records from offset %s on"
            .formatted(failure.divergesAt());
    return new LogTruncationException(
        failure, messageOf(partition, failure.offset(), reason, groupId));
  }

  private static String messageOf(
      TopicPartition partition, long offset, String reason, String groupId) {
    String remedy =
        groupId.isEmpty()
            ? "start the consumer again at another position"
            : "call TidemarkAdmin.acceptLostPositions(\"%s\")".formatted(groupId);
    return "the consumer cannot continue to read %s at offset %s, because %s. To accept that, %s. To always continue, set tidemark.consumer.offset-reset = earliest"
        .formatted(partition, offset, reason, remedy);
  }

  /**
   * Returns the committed offset itself if the log still has it, and otherwise the position at
   * which a consumer with {@code offset-reset = earliest} would continue.
   */
  static CompletionStage<CommittedOffset> nextValidPosition(
      PartitionReader reader, CommittedOffset committed) {
    return reader
        .earliest()
        .thenCompose(
            earliest -> {
              var logStart = new CommittedOffset(committed.partition(), earliest, -1);
              if (committed.offset() < earliest) {
                return completedFuture(logStart);
              }
              return reader
                  .checkPosition(committed.offset(), committed.leaderEpoch())
                  .thenApply(valid -> committed)
                  .exceptionallyCompose(thrown -> positionAfter(thrown, logStart));
            });
  }

  private static CompletionStage<CommittedOffset> positionAfter(
      Throwable failure, CommittedOffset logStart) {
    return switch (FailureCauses.unwrap(failure)) {
      case LogTruncationException it when it.divergesAt() > logStart.offset() ->
          completedFuture(
              new CommittedOffset(logStart.partition(), it.divergesAt(), it.lastEpoch()));
      case LogTruncationException _, OffsetOutOfRangeException _ -> completedFuture(logStart);
      default -> CompletableFuture.failedFuture(failure);
    };
  }
}
