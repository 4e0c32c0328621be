package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Tracks a client request with several commands while the leader of a state machine or journal
 * partition executes them.
 *
 * <p>So that slow commands do not delay replies that are ready, a request that has taken 100 ms is
 * answered early with the replies so far. The other commands keep running, and the client obtains
 * their replies by sending them again (rule M24 in docs/internals/protocol.md).
 */
final class PendingCommandRequest {
  private static final long EARLY_ANSWER_NANOS = 100_000_000;

  final RunCommands request;
  final List<ByteBuffer> commands;

  /**
   * The replies so far, in the order of the commands; null until the leader begins this request.
   */
  List<ByteBuffer> replies;

  boolean hasPrefetched;

  private final Consumer<SessionResponse> answer;
  private final long arrivedAt;
  private boolean isAnswered;

  PendingCommandRequest(RunCommands request, Consumer<SessionResponse> answer, long now) {
    this.request = request;
    this.commands = LengthPrefixedList.split(request.payload());
    this.answer = answer;
    this.arrivedAt = now;
  }

  boolean isTooLate(int index, long now) {
    return request.timesLeft().isOver(index, now - arrivedAt);
  }

  boolean needsEarlyAnswer(long now) {
    return !isAnswered
        && !replies.isEmpty()
        && (now - arrivedAt >= EARLY_ANSWER_NANOS
            || IntStream.range(0, replies.size()).anyMatch(it -> isTooLate(it, now)));
  }

  /**
   * Returns whether this request supersedes the older one, because the client has resent from its
   * first unacknowledged command and no longer waits for its earlier requests.
   */
  boolean replaces(PendingCommandRequest older) {
    long acknowledged = older.request.acknowledgedBelow();
    return request.secret() == older.request.secret()
        && request.firstSequence() == request.acknowledgedBelow()
        && (request.firstSequence() > acknowledged
            || older.isAnswered && request.firstSequence() == acknowledged);
  }

  /** Sends the response, unless the request has already been answered. */
  void answer(SessionResponse response) {
    if (!isAnswered) {
      isAnswered = true;
      answer.accept(response);
    }
  }
}
