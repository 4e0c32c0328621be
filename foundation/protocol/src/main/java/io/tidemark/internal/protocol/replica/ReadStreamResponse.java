package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamPage;
import java.nio.ByteBuffer;

/**
 * One page of the records with one key, in response to a {@link ReadStreamRequest}.
 *
 * @param page empty on an error
 */
public record ReadStreamResponse(ErrorCode error, StreamPage page) implements ReplicaResponse {
  /**
   * @param page the result of {@code StreamWalk.read}, which may be null
   */
  public static ReadStreamResponse of(StreamPage page) {
    return page == null
        ? failed(ErrorCode.OFFSET_OUT_OF_RANGE)
        : new ReadStreamResponse(ErrorCode.NONE, page);
  }

  public static ReadStreamResponse failed(ErrorCode error) {
    return new ReadStreamResponse(error, StreamPage.EMPTY);
  }

  public ReadStreamResponse withBatch(ByteBuffer batch) {
    return new ReadStreamResponse(
        error, new StreamPage(page.offset(), page.next(), page.minOffset(), batch));
  }
}
