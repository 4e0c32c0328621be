package io.tidemark.client;

import io.tidemark.common.GroupState;
import io.tidemark.common.PartitionDescription;
import io.tidemark.common.QuorumInfo;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Contains the Java records that implement the client's public result interfaces, such as {@link
 * TopicDescription}. Applications see only the interfaces, so a later release can add fields
 * without breaking them.
 */
final class Results {
  private Results() {}

  record Written(String topic, int partition, long offset) implements RecordMetadata {}

  record Broker(int id, String address, boolean fenced) implements BrokerDescription {}

  record Cluster(Map<Integer, String> brokers, List<Integer> unfenced, int controllerId)
      implements ClusterDescription {}

  record Topic(
      String topic,
      UUID topicId,
      List<PartitionDescription> partitions,
      Map<Integer, String> brokers,
      List<Integer> unfenced,
      int controllerId)
      implements TopicDescription {}

  record Compaction(List<CompactionResult.Replica> replicas) implements CompactionResult {}

  record CompactedReplica(
      int partition, int broker, long freedBytes, long remainingBytes, @Nullable String skipped)
      implements CompactionResult.Replica {}

  record Group(
      String groupId,
      SortedMap<TopicPartition, GroupDescription.Progress> partitions,
      SortedMap<TopicPartition, GroupDescription.Progress> uncommittedPartitions,
      GroupState state,
      Map<String, List<TopicPartition>> members)
      implements GroupDescription {}

  record GroupProgress(long committed, long latest, long lag, boolean isOutOfRange)
      implements GroupDescription.Progress {}

  record Quorum(
      int leaderId,
      int leaderEpoch,
      long highWatermark,
      List<QuorumInfo.Replica> voters,
      List<QuorumInfo.Replica> observers)
      implements QuorumInfo {}

  record ReplicaState(
      int partition,
      int brokerId,
      boolean leader,
      int leaderEpoch,
      int lastEpoch,
      long startOffset,
      long endOffset,
      long highWatermark,
      long truncatedRecords,
      long refusedBatches,
      @Nullable String failure,
      NavigableMap<Long, Integer> epochsByStartOffset)
      implements ReplicaDescription {}

  static QuorumInfo toQuorumInfo(QuorumDescription description) {
    return new Quorum(
        description.leaderId(),
        description.leaderEpoch(),
        description.highWatermark(),
        List.copyOf(description.voters()),
        List.copyOf(description.observers()));
  }

  static ReplicaDescription toReplicaDescription(ReplicaMessage.Described description) {
    NavigableMap<Long, Integer> epochs = new TreeMap<>();
    description.details().epochs().forEach(epoch -> epochs.put(epoch.startOffset(), epoch.epoch()));
    return new ReplicaState(
        description.partition().partition(),
        description.brokerId(),
        description.leader(),
        description.leaderEpoch(),
        description.lastEpoch(),
        description.startOffset(),
        description.endOffset(),
        description.highWatermark(),
        description.truncatedRecords(),
        description.refusedBatches(),
        description.failure(),
        Collections.unmodifiableNavigableMap(epochs));
  }
}
