package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;

/**
 * The leader's response to a {@link FetchProducersRequest}.
 *
 * @param producers the producers' batches in the log's own encoding; empty on an error
 */
public record FetchProducersResponse(ErrorCode error, ByteBuffer producers)
    implements ReplicaResponse {

  public static FetchProducersResponse failed(ErrorCode error) {
    return new FetchProducersResponse(error, ByteBuffer.allocate(0));
  }
}
