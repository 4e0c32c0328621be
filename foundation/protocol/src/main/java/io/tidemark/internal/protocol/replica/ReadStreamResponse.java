package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamPage;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One page of the records with one key, in response to a {@link ReadStreamRequest}.
 *
 * @param page empty on an error
 */
public record ReadStreamResponse(ErrorCode error, StreamPage page) implements ReplicaResponse {
  /**
   * Creates the response for the result of {@code StreamWalk.readPage}.
   *
   * @param page the records that were read, or null if a link points to a record that does not
   *     exist
   */
  public static ReadStreamResponse of(@Nullable StreamPage page) {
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
