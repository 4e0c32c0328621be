package io.tidemark.internal.partition;

import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;

/** Topic settings that several scenarios share. */
public final class ScenarioTopics {
  /** An internal topic without retention limits, whose leader pushes records to its followers. */
  public static final ReplicaTopicConfig INTERNAL =
      new ReplicaTopicConfig(
          /* minInsyncReplicas= */ 1,
          /* maxBatchBytes= */ 1 << 20,
          ReplicaTopicConfig.UNLIMITED,
          ReplicaTopicConfig.UNLIMITED,
          TimestampRules.withFutureLimit(ReplicaTopicConfig.UNLIMITED),
          /* internal= */ true,
          /* compaction= */ null);

  private ScenarioTopics() {}

  /** Creates the settings of a topic without retention limits. */
  public static ReplicaTopicConfig keepingAll(int minInsyncReplicas, int maxBatchBytes) {
    return new ReplicaTopicConfig(
        minInsyncReplicas,
        maxBatchBytes,
        ReplicaTopicConfig.UNLIMITED,
        ReplicaTopicConfig.UNLIMITED,
        TimestampRules.withFutureLimit(ReplicaTopicConfig.UNLIMITED),
        /* internal= */ false,
        /* compaction= */ null);
  }
}
