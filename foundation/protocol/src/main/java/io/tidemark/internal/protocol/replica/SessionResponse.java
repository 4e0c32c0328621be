package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The responses of a partition's state machines or replicated journal to a {@link SessionRequest}.
 */
public sealed interface SessionResponse extends ReplicaResponse {

  /** The request failed; {@code message} says why. */
  record Failed(ErrorCode error, String message) implements SessionResponse {}

  /**
   * The leader has opened a session.
   *
   * @param session the session's ID, which is the offset of the record that opened it
   */
  record Opened(long session) implements SessionResponse {}

  /**
   * The replies to commands or queries.
   *
   * @param position the log offset below which the replies reflect all records
   * @param replies the length-prefixed replies in the order of the request, as many as fit into the
   *     response. An empty reply means that the command timed out before it started, and will never
   *     run
   */
  record Replied(long position, ByteBuffer replies) implements SessionResponse {
    public static Replied of(long position, List<ByteBuffer> replies) {
      return new Replied(position, LengthPrefixedList.join(replies));
    }
  }

  /** The leader has noted a follower's version. */
  record VersionNoted() implements SessionResponse {}

  static SessionResponse failed(ErrorCode error, String message) {
    return new Failed(error, message);
  }

  @Override
  default ErrorCode error() {
    return ErrorCode.NONE;
  }

  /** Returns the reason for an error, or an empty string. */
  default String message() {
    return "";
  }

  /** Returns the length-prefixed replies. Only {@link Replied} has any. */
  default ByteBuffer replies() {
    return LengthPrefixedList.EMPTY;
  }
}
