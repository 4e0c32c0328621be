package io.tidemark.client.internal.core.consumer;

import java.util.List;

/**
 * The identity, subscription and timeouts with which a consumer takes part in its group.
 *
 * @param memberId new for each membership; empty for a consumer that selects its partitions itself
 *     and only commits
 * @param heartbeatIntervalMs interval between heartbeats; five times shorter while partitions move
 * @param sessionTimeoutMs the member counts as dead after this time without a heartbeat
 * @param drainTimeoutMs before a partition moves to another member, its records have this long to
 *     be committed
 * @param commitTimeoutMs how long a commit is retried
 */
public record GroupMemberSettings(
    String groupId,
    String memberId,
    List<String> topics,
    int heartbeatIntervalMs,
    int sessionTimeoutMs,
    int drainTimeoutMs,
    int commitTimeoutMs) {

  boolean isAlone() {
    return memberId.isEmpty();
  }
}
