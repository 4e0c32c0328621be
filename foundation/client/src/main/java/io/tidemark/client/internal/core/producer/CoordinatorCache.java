package io.tidemark.client.internal.core.producer;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Tells a transactional producer which broker is its transaction coordinator, and which broker
 * coordinates a consumer group whose offsets the producer commits. As in Kafka, a coordinator is
 * the leader of a partition of the internal topic for transactions or for consumer groups. This
 * class caches those leaders, and ignores metadata with an older leader epoch.
 */
final class CoordinatorCache {
  record Leader(PartitionId partition, int broker, int epoch) {}

  private final Map<String, Map<Integer, Leader>> topics = new HashMap<>();

  static String topicOf(Request<?> request) {
    return request instanceof GroupRequest ? TopicName.GROUPS : TopicName.TRANSACTIONS;
  }

  void described(String topic, UUID id, List<PartitionState> partitions) {
    for (int i = 0; i < partitions.size(); i++) {
      Leader leader =
          new Leader(
              new PartitionId(id, i), partitions.get(i).leader(), partitions.get(i).leaderEpoch());
      topics
          .computeIfAbsent(topic, name -> new HashMap<>())
          .merge(
              i, leader, (known, reported) -> reported.epoch() >= known.epoch() ? reported : known);
    }
  }

  /** The coordinator for a request; null while there is none. */
  Leader of(Request<?> request) {
    Map<Integer, Leader> all = topics.get(topicOf(request));
    if (all == null) {
      return null;
    }
    Leader leader =
        all.get(
            request instanceof GroupRequest group
                ? GroupRequestRules.partitionOf(group.groupId(), all.size())
                : ((TransactionRequest) request).partitionOf(all.size()));
    return leader.broker() == PartitionState.NO_LEADER ? null : leader;
  }
}
