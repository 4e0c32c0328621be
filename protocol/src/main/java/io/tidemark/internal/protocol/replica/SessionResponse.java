package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The replies to the commands or queries of a {@link SessionRequest}.
 *
 * @param position the replies reflect all records below this offset; for OPEN, the session's ID;
 *     for DELIVER, how many of the first messages are accepted
 * @param message the reason of an error; otherwise empty
 * @param replies to the first calls of the request, as many as fit; see {@link LengthPrefixedList}.
 *     An empty reply to a command says that its time was over: it has not run, and never will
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
