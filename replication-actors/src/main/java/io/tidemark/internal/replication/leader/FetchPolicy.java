package io.tidemark.internal.replication.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.throttle.TokenBucket;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may fetch from a leader, which followers are throttled, and whether a consumer is
 * redirected to a closer replica. These rules differ between partitions and the controller quorum,
 * which otherwise share {@code LeaderCore}.
 */
public interface FetchPolicy {
  /**
   * Returns NONE if this follower may fetch here, and otherwise the error to respond with. A
   * rejected fetch acknowledges nothing.
   */
  ErrorCode validateFollower(PartitionId partition, Fetcher.Follower follower);

  /**
   * Returns the rate limit for records that are sent to this follower (KIP-73), or null if it is
   * not throttled.
   */
  default @Nullable TokenBucket replicationQuota(int replica) {
    return null;
  }

  /**
   * Returns whether the high watermark waits for a follower that is not in sync yet. If so, nothing
   * else may delay the follower.
   *
   * @param endOffset the leader's durable log end offset
   */
  default boolean commitWaitsFor(
      int replica, FollowerProgress progress, long endOffset, long nowNanos) {
    return false;
  }

  /**
   * Returns whether the follower is known to have all committed records. Any other follower must
   * prove with an epoch that its log is a part of the leader's, or start at the beginning of the
   * leader's log.
   */
  default boolean hasAllCommittedRecords(int replica) {
    return true;
  }

  /**
   * Returns whether this follower gets each append at once, also while its next fetch is still on
   * its way.
   */
  default boolean pushesTo(int replica) {
    return false;
  }

  /**
   * Returns a replica that is closer to the consumer and can serve its fetch, or −1 if there is
   * none (KIP-392).
   */
  default int preferredReadReplica(
      String rack, long fetchOffset, Map<Integer, FollowerProgress> followers) {
    return -1;
  }

  /**
   * Returns the minimum interval between responses to this follower that contain only a newer high
   * watermark.
   */
  long highWatermarkIntervalNanos(Fetcher.Follower follower);
}
