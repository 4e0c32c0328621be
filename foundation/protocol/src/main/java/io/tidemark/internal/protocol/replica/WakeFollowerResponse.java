package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The response to a {@link WakeFollowerRequest}. The leader ignores it, and repeats the request
 * until the follower fetches.
 */
public record WakeFollowerResponse(ErrorCode error) implements ReplicaResponse {}
