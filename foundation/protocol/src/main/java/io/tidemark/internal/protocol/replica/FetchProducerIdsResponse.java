package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.EarlierProducers;

/**
 * The leader's response to a {@link FetchProducerIdsRequest}.
 *
 * @param producers the producers of committed batches; {@link EarlierProducers#UNKNOWN} on an
 *     error, or if the leader does not know all of them either
 */
public record FetchProducerIdsResponse(ErrorCode error, EarlierProducers producers)
    implements ReplicaResponse {

  public static FetchProducerIdsResponse failed(ErrorCode error) {
    return new FetchProducerIdsResponse(error, EarlierProducers.UNKNOWN);
  }
}
