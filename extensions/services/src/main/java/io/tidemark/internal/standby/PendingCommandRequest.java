package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a client request with several commands while the leader of a state machine or journal
 * partition executes them.
 *
 * <p>So that slow commands do not delay replies that are ready, a request that has taken 100 ms
 * gets an early response with the replies so far. The other commands keep running, and the client
 * obtains their replies by sending them again (rule M24 in docs/internals/modules.md).
 */
final class PendingCommandRequest {
  private static final long EARLY_RESPONSE_NANOS = MILLISECONDS.toNanos(100);

  final RunCommands request;
  final List<ByteBuffer> commands;

  /**
   * The replies so far, in the order of the commands; null until the leader begins this request.
   */
  private @Nullable List<ByteBuffer> replies;

  private boolean hasPrefetched;

  private final Consumer<SessionResponse> responseHandler;
  private final long arrivalNanos;
  private boolean hasResponded;

  PendingCommandRequest(
      RunCommands request, Consumer<SessionResponse> responseHandler, long nowNanos) {
    this.request = request;
    this.commands = LengthPrefixedList.split(request.payload());
    this.responseHandler = responseHandler;
    this.arrivalNanos = nowNanos;
  }

  /**
   * Returns the list to which the leader adds this request's replies. The first call fills the list
   * with the session's stored replies, so that retried commands do not run again.
   */
  List<ByteBuffer> beginOrResume(ReplicatedSession session) {
    if (replies == null) {
      replies =
          session.storedReplies(request.firstSequence(), request.firstSequence() + commands.size());
    }
    return replies;
  }

  /** Returns the replies so far, in the order of the commands. */
  List<ByteBuffer> replies() {
    if (replies == null) {
      throw new IllegalStateException("a request has replies only after the leader has begun it");
    }
    return replies;
  }

  /**
   * Passes the commands that have not run yet to the callback, so that their data can be loaded in
   * advance. Only the first call has an effect.
   */
  void prefetchOnce(Consumer<ByteBuffer> prefetch) {
    if (!hasPrefetched) {
      hasPrefetched = true;
      commands.subList(replies().size(), commands.size()).forEach(prefetch);
    }
  }

  /** Returns whether the client's deadline for the command at this index has passed. */
  boolean isExpired(int index, long nowNanos) {
    return request.timesLeft().hasExpired(index, nowNanos - arrivalNanos);
  }

  /**
   * Returns whether the replies so far should be sent now, because the request has taken 100 ms or
   * a finished command has reached its deadline.
   */
  boolean needsEarlyResponse(long nowNanos) {
    return !hasResponded
        && !replies().isEmpty()
        && (nowNanos - arrivalNanos >= EARLY_RESPONSE_NANOS
            || IntStream.range(0, replies().size()).anyMatch(it -> isExpired(it, nowNanos)));
  }

  /**
   * Returns whether this request supersedes the older one, because the client has resent from its
   * first unacknowledged command and no longer waits for its earlier requests.
   */
  boolean supersedes(PendingCommandRequest older) {
    long olderAcknowledgedBelow = older.request.acknowledgedBelow();
    return request.secret() == older.request.secret()
        && request.firstSequence() == request.acknowledgedBelow()
        && (request.firstSequence() > olderAcknowledgedBelow
            || (older.hasResponded && request.firstSequence() == olderAcknowledgedBelow));
  }

  /** Sends the response, unless a response has already been sent. */
  void respond(SessionResponse response) {
    if (!hasResponded) {
      hasResponded = true;
      responseHandler.accept(response);
    }
  }
}
