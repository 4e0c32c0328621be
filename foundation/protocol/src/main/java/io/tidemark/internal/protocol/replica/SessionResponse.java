package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The replies to a {@link SessionRequest}, which is a batch of commands or queries for the state
 * machines or the replicated journal of one partition.
 *
 * @param position the log offset below which the replies reflect all records. If the request opened
 *     a session, this is the session's ID instead. If it delivered messages between state machines,
 *     this is the number of messages accepted, counted from the first
 * @param message the reason of an error; otherwise empty
 * @param replies the length-prefixed replies in the order of the request, as many as fit into the
 *     response. An empty reply means that the command timed out before it started, and will never
 *     run
 */
public record SessionResponse(ErrorCode error, long position, String message, ByteBuffer replies)
    implements ReplicaResponse {

  public static SessionResponse of(long position, List<ByteBuffer> replies) {
    return new SessionResponse(ErrorCode.NONE, position, "", LengthPrefixedList.join(replies));
  }

  public static SessionResponse failed(ErrorCode error, String message) {
    return new SessionResponse(error, -1, message, LengthPrefixedList.NONE);
  }

  public SessionResponse withReplies(ByteBuffer others) {
    return new SessionResponse(error, position, message, others);
  }
}
