package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;

/**
 * The offset that a {@link ListOffsetsRequest} has asked for.
 *
 * @param offset −1 on an error, and when no record has this timestamp or a later one
 * @param timestamp the record's timestamp in ms since the epoch; −1 for none
 * @param leaderEpoch the epoch in which the offset was or will be written; −1 when it is unknown
 * @param currentLeader the leader that the responding replica knows
 */
public record ListOffsetsResponse(
    ErrorCode error,
    long offset,
    long timestamp,
    int leaderEpoch,
    FetchResponse.CurrentLeader currentLeader)
    implements ReplicaResponse {

  /** Creates a response for an offset whose leader epoch is unknown. */
  public ListOffsetsResponse(
      ErrorCode error, long offset, long timestamp, FetchResponse.CurrentLeader currentLeader) {
    this(error, offset, timestamp, -1, currentLeader);
  }

  /**
   * Creates a successful response without a timestamp, for an offset such as the end of the log.
   */
  public static ListOffsetsResponse of(long offset, FetchResponse.CurrentLeader currentLeader) {
    return new ListOffsetsResponse(ErrorCode.NONE, offset, -1, currentLeader);
  }

  public static ListOffsetsResponse failed(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader) {
    return new ListOffsetsResponse(error, -1, -1, currentLeader);
  }
}
