package io.tidemark.internal.protocol.controller;

import io.tidemark.common.QuorumInfo;
import java.util.List;
import java.util.UUID;

/**
 * The controller quorum as its leader sees it.
 *
 * @param observers brokers that replicate the metadata, but do not vote
 */
public record QuorumDescription(
    int leaderId,
    int leaderEpoch,
    long highWatermark,
    List<Replica> voters,
    List<Replica> observers) {
  /**
   * A copy of the metadata log. Its offset and times are −1 until it has fetched from this leader.
   *
   * @param sinceFetchMs time since its last fetch
   * @param sinceCaughtUpMs time since it last had all records of the leader
   */
  public record Replica(
      int brokerId, UUID directoryId, long endOffset, long sinceFetchMs, long sinceCaughtUpMs)
      implements QuorumInfo.Replica {}
}
