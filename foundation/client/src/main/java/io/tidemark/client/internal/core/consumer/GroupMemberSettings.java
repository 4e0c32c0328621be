package io.tidemark.client.internal.core.consumer;

import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import java.util.List;

/**
 * The identity, subscription and timeouts with which a consumer takes part in its consumer group.
 *
 * @param memberId identifies the consumer to the group coordinator. It is empty if the partitions
 *     are assigned manually and the group only stores offsets
 * @param heartbeatIntervalMs the interval between heartbeats. A fifth of it is used while the
 *     member gives up partitions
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

  /**
   * Returns the time from one heartbeat to the next, for which the coordinator may delay the
   * response. A lost heartbeat is noticed only after that time, and the session must survive that.
   */
  int heartbeatWaitMs() {
    return Math.min(heartbeatIntervalMs, Math.min(sessionTimeoutMs / 4, Heartbeat.MAX_WAIT_MS));
  }
}
