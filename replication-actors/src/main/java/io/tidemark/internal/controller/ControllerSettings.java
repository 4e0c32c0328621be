package io.tidemark.internal.controller;

import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.metadata.TopicConfig;
import java.time.Duration;
import java.util.Map;

/**
 * The timeouts, limits and topic defaults that a node uses while it is the active controller.
 *
 * @param sessionTimeout a broker without a heartbeat for this long is fenced. A shorter time
 *     detects dead brokers sooner, a longer time tolerates longer pauses. Fencing a live broker by
 *     mistake causes a failover, but loses no committed records unless a topic allows unclean
 *     elections
 * @param maxPendingReplies maximum number of requests that wait for their records to be committed
 * @param maxBatchRecords maximum number of records in a batch of the metadata log. It also bounds
 *     how many partitions the controller changes before it serves the quorum again
 * @param leaderBalanceInterval how often leaderships return to the preferred leaders
 * @param topicDefaults settings for new topics that do not specify them, see {@link TopicConfig}
 * @param healing the delays before failed nodes are replaced and replicas are rebalanced
 * @param raiseFeatureLevelAfter how long all nodes must have supported a higher feature level (the
 *     cluster-wide version of record and message formats) before the controller switches to it
 */
public record ControllerSettings(
    Duration sessionTimeout,
    int maxPendingReplies,
    int maxBatchRecords,
    Duration leaderBalanceInterval,
    Map<String, String> topicDefaults,
    HealingSettings healing,
    Duration raiseFeatureLevelAfter) {
  /** A delay so long that it never elapses in practice. */
  public static final Duration NEVER = Duration.ofDays(36_500);

  public static final ControllerSettings DEFAULT =
      new ControllerSettings(
          Duration.ofSeconds(2),
          /* maxPendingReplies= */ 10_000,
          /* maxBatchRecords= */ 500,
          Duration.ofSeconds(30),
          Map.of(),
          HealingSettings.DEFAULT,
          /* raiseFeatureLevelAfter= */ NEVER);

  public ControllerSettings {
    topicDefaults = Map.copyOf(topicDefaults);
    TopicConfig.parse(topicDefaults);
    if (sessionTimeout.isNegative() || sessionTimeout.isZero()) {
      throw new IllegalArgumentException(
          "sessionTimeout = " + sessionTimeout + "; allowed: above zero");
    }
    if (maxPendingReplies < 1) {
      throw new IllegalArgumentException(
          "maxPendingReplies = " + maxPendingReplies + "; allowed: from 1");
    }
    if (maxBatchRecords < 1) {
      throw new IllegalArgumentException(
          "maxBatchRecords = " + maxBatchRecords + "; allowed: from 1");
    }
  }
}
