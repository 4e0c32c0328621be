package io.tidemark.client.internal.core.producer;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tells a transactional producer which broker is its transaction coordinator, and which broker
 * coordinates a consumer group whose offsets the producer commits. As in Kafka, a coordinator is
 * the leader of a partition of the internal topic for transactions or for consumer groups. This
 * class caches those leaders.
 */
final class CoordinatorCache {
  record Leader(PartitionId partition, int broker, int epoch) {}

  /** The leaders of each internal topic, indexed by partition. */
  private final Map<String, List<Leader>> leadersByTopic = new HashMap<>();

  /** Returns the internal topic whose partition leaders coordinate this kind of request. */
  static String topicOf(Request<?> request) {
    return request instanceof GroupRequest ? TopicName.GROUPS : TopicName.TRANSACTIONS;
  }

  void update(String topic, UUID topicId, List<PartitionState> partitions) {
    List<Leader> leaders = new ArrayList<>();
    for (PartitionState state : partitions) {
      PartitionId partition = new PartitionId(topicId, leaders.size());
      leaders.add(new Leader(partition, state.leader(), state.leaderEpoch()));
    }
    leadersByTopic.put(topic, leaders);
  }

  /**
   * Returns the coordinator for a request, or null if it is unknown or its partition has no leader.
   */
  @Nullable Leader coordinatorFor(Request<?> request) {
    List<Leader> leaders = leadersByTopic.get(topicOf(request));
    if (leaders == null || leaders.isEmpty()) {
      return null;
    }
    Leader leader =
        leaders.get(
            request instanceof GroupRequest group
                ? GroupRequestRules.partitionOf(group.groupId(), leaders.size())
                : ((TransactionRequest) request).coordinatorPartition(leaders.size()));
    return leader.broker() == PartitionState.NO_LEADER ? null : leader;
  }
}
