package io.tidemark.client.internal.core.producer;

import org.jspecify.annotations.Nullable;
import java.util.ArrayList;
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

  /** The leaders of each internal topic, indexed by partition. */
  private final Map<String, List<Leader>> topics = new HashMap<>();

  /** Returns the internal topic whose partition leaders coordinate this kind of request. */
  static String topicOf(Request<?> request) {
    return request instanceof GroupRequest ? TopicName.GROUPS : TopicName.TRANSACTIONS;
  }

  void described(String topic, UUID id, List<PartitionState> partitions) {
    for (int i = 0; i < partitions.size(); i++) {
      Leader leader =
          new Leader(
              new PartitionId(id, i), partitions.get(i).leader(), partitions.get(i).leaderEpoch());
      List<Leader> leaders = topics.computeIfAbsent(topic, name -> new ArrayList<>());
if (i == leaders.size()) { leaders.add(leader); } else if (leader.epoch() >= leaders.get(i).epoch()) { leaders.set(i, leader); }
    }
  }

  /** Returns the coordinator for a request, or null if it is unknown or its partition has no leader. */
  @Nullable Leader of(Request<?> request) {
    List<Leader> all = topics.get(topicOf(request));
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
