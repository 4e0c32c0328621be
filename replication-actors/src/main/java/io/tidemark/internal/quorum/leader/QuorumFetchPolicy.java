package io.tidemark.internal.quorum.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.leader.FetchPolicy;

/**
 * Adapts the fetch handling that the quorum leader shares with partition leaders to the metadata
 * log: any node may fetch, and fetches are never throttled or redirected to another replica.
 */
final class QuorumFetchPolicy implements FetchPolicy {
  /** Allows any node to fetch the metadata log, although only voters count for the majority. */
  @Override
  public ErrorCode validateFollower(PartitionId partition, Fetcher.Follower follower) {
    return partition.equals(PartitionId.METADATA) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_ID;
  }

  /**
   * Returns 0, so that a new high watermark is sent immediately, because the controller's responses
   * wait for it.
   */
  @Override
  public long highWatermarkIntervalNanos(Fetcher.Follower follower) {
    return 0;
  }
}
