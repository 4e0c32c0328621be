package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The result of the log compaction that a {@link CompactRequest} has started.
 *
 * @param error INVALID_CONFIG if the topic is not compacted; KAFKA_STORAGE_ERROR if the pass failed
 * @param message the reason for the error; empty without one
 * @param freedBytes by how much the pass has reduced the log; its files are deleted shortly
 *     afterwards
 * @param remainingBytes size of the log after the pass
 * @param currentLeader the leader that the responding replica knows
 */
public record CompactResponse(
    ErrorCode error,
    String message,
    long freedBytes,
    long remainingBytes,
    FetchResponse.CurrentLeader currentLeader)
    implements ReplicaResponse {}
