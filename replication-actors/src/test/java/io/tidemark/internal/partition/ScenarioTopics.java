package io.tidemark.internal.partition;

import io.tidemark.internal.partition.model.ReplicaTopicConfig;

/** Topic settings that several scenarios share. */
final class ScenarioTopics {
  /** An internal topic without retention limits, whose leader pushes records to its followers. */
  static final ReplicaTopicConfig INTERNAL =
      new ReplicaTopicConfig(
          /* minInsyncReplicas= */ 1,
          /* maxBatchBytes= */ 1 << 20,
          ReplicaTopicConfig.UNLIMITED,
          ReplicaTopicConfig.UNLIMITED,
          ReplicaTopicConfig.UNLIMITED,
          /* internal= */ true);

  private ScenarioTopics() {}
}
