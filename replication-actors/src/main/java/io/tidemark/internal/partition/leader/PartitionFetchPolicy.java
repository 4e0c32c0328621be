package io.tidemark.internal.partition.leader;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.PartitionView.Peer;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.leader.FetchPolicy;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.TokenBucket;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a partition's leader treats fetches. Only assigned replicas whose broker
 * epoch, the number of their broker's registration, is current may fetch as followers, and those
 * outside the ISR are throttled. A consumer that is not in the leader's rack is redirected to an
 * in-sync follower in the consumer's rack, if such a follower has the requested offset (KIP-392).
 */
public final class PartitionFetchPolicy implements FetchPolicy {
  private final InSyncReplicas isr;
  private final TokenBucket throttle;

  public PartitionFetchPolicy(InSyncReplicas isr, TokenBucket throttle) {
    this.isr = isr;
    this.throttle = throttle;
  }

  @Override
  public ErrorCode validateFollower(PartitionId partition, Fetcher.Follower follower) {
    Peer peer = isr.view().peers().get(follower.replicaId());
    if (peer == null || !isr.view().state().replicas().contains(follower.replicaId())) {
      return ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    return follower.brokerEpoch() < peer.brokerEpoch()
        ? ErrorCode.NOT_LEADER_OR_FOLLOWER
        : ErrorCode.NONE;
  }

  @Override
  public @Nullable TokenBucket replicationQuota(int replica) {
    return isr.contains(replica) ? null : throttle;
  }

  /**
   * Returns true for the in-sync followers of internal topics, whose writers limit how often they
   * append. On other topics, each small append of a producer would cost an extra message.
   */
  @Override
  public boolean pushesTo(int replica) {
    return isr.view().topic().internal() && isr.contains(replica);
  }

  /**
   * Returns an in-sync follower in the consumer's rack that has the offset, or −1 if the leader
   * should serve the consumer. Among several candidates, it selects the follower with the highest
   * end offset.
   */
  @Override
  public int preferredReadReplica(
      String rack, long fetchOffset, Map<Integer, FollowerProgress> followers) {
    if (rack.isEmpty() || rack.equals(isr.view().rack())) {
      return -1;
    }
    int closest = -1;
    long closestEndOffset = -1;
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = followers.get(replica);
      Peer peer = isr.view().peers().get(replica);
      if (progress == null || peer == null) {
        continue;
      }
      boolean canServe =
          isr.contains(replica)
              && progress.containsOffset(fetchOffset)
              && isr.isEligible(replica, progress)
              && peer.rack().equals(rack);
      if (canServe && (closest < 0 || progress.endOffset() > closestEndOffset)) {
        closest = replica;
        closestEndOffset = progress.endOffset();
      }
    }
    return closest;
  }

  @Override
  public long highWatermarkIntervalNanos(Fetcher.Follower follower) {
    return follower.hasWaitingConsumers()
        ? ReplicaSettings.HIGH_WATERMARK_CONSUMER_INTERVAL_NANOS
        : ReplicaSettings.HIGH_WATERMARK_INTERVAL_NANOS;
  }

  @Override
  public boolean commitWaitsFor(int replica, FollowerProgress progress, long endOffset, long now) {
    return isr.isEligibleAndFetching(replica, progress, endOffset, now);
  }

  @Override
  public boolean hasAllCommittedRecords(int replica) {
    return isr.hasAllCommittedRecords(replica);
  }
}
