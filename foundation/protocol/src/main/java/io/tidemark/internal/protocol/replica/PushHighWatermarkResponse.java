package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The response to a {@link PushHighWatermarkRequest}. The high watermark itself reaches the
 * followers in a {@link FetchResponse}.
 */
public record PushHighWatermarkResponse(ErrorCode error) implements ReplicaResponse {}
