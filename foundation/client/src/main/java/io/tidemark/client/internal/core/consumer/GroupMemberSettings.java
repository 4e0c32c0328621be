package io.tidemark.client.internal.core.consumer;

import java.util.List;

/**
 * The identity, subscription and timeouts with which a consumer takes part in its consumer group.
 *
 * @param memberId identifies the consumer to the group coordinator. It is empty if the partitions
 *     are assigned manually and the group only stores offsets
 * @param heartbeatIntervalMs the interval between heartbeats. A fifth of it is used during a
 *     rebalance
 * @param sessionTimeoutMs how long the coordinator waits for a heartbeat before it removes the
 *     member
 * @param drainTimeoutMs how long the consumer waits for the offsets of emitted records to be
 *     committed before it gives up a revoked partition
 * @param commitTimeoutMs how long an offset commit is retried
 */
public record GroupMemberSettings(
    String groupId,
    String memberId,
    List<String> topics,
    int heartbeatIntervalMs,
    int sessionTimeoutMs,
    int drainTimeoutMs,
    int commitTimeoutMs) {

  /** Returns whether the consumer only stores offsets in the group, without joining it. */
  boolean isStandalone() {
    return memberId.isEmpty();
  }
}
