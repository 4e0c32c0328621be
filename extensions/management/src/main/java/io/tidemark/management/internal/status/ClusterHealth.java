package io.tidemark.management.internal.status;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * The basic health figures of a cluster, such as the numbers of offline and under-replicated
 * partitions, for the status and the metrics. They are computed from this node's copy of the
 * metadata, without contacting other nodes.
 *
 * @param fenced the number of brokers that the controller considers down. A fenced broker that no
 *     partition needs counts neither here nor in {@code brokers}. That is a broker that is
 *     configured without storage, or whose replicas were all moved away to retire it
 * @param offline the number of partitions without a leader
 * @param underReplicated the number of partitions with a replica that is not in sync
 * @param underMinIsr the number of partitions that reject writes with {@code acks = all}, including
 *     offline ones
 */
public record ClusterHealth(
    long brokers,
    long fenced,
    long partitions,
    long offline,
    long underReplicated,
    long underMinIsr) {

  public static ClusterHealth of(MetadataImage image) {
    return of(image, leader -> true);
  }

  /** Computes the figures, counting only the partitions whose leader ID matches the predicate. */
  public static ClusterHealth of(MetadataImage image, IntPredicate leaderFilter) {
    long partitions = 0;
    long offline = 0;
    long underReplicated = 0;
    long underMinIsr = 0;
    for (var partition : image.partitions().entrySet()) {
      PartitionState state = partition.getValue();
      if (!leaderFilter.test(state.leader())) {
        continue;
      }
      partitions++;
      TopicImage topic = image.requireTopic(partition.getKey().topicId());
      if (state.leader() == PartitionState.NO_LEADER) {
        offline++;
      }
      if (state.isr().size() < state.replicationFactor()) {
        underReplicated++;
      }
      if (state.isr().size() < topic.config().minIsr(state.replicationFactor())) {
        underMinIsr++;
      }
    }
    List<RegisteredBroker> neededBrokers =
        image.brokers().values().stream()
            .filter(it -> !it.fenced() || !isSpare(it.id(), image))
            .toList();
    return new ClusterHealth(
        neededBrokers.size(),
        neededBrokers.stream().filter(RegisteredBroker::fenced).count(),
        partitions,
        offline,
        underReplicated,
        underMinIsr);
  }

  /**
   * Returns whether a broker holds no replicas and gets none, because it is drained or has no
   * storage.
   */
  static boolean isSpare(int brokerId, MetadataImage image) {
    return image.nodes().stateOf(brokerId).mode() != NodeState.Mode.ACTIVE
        && countReplicasOn(brokerId, image) == 0;
  }

  public static long countReassigningPartitions(MetadataImage image) {
    return image.partitions().values().stream()
        .filter(it -> !it.adding().isEmpty() || !it.removing().isEmpty())
        .count();
  }

  public static long countPartitionsLedBy(int brokerId, MetadataImage image) {
    return image.partitions().values().stream().filter(it -> it.leader() == brokerId).count();
  }

  public static long countReplicasOn(int brokerId, MetadataImage image) {
    var assigned = image.assignments().get(brokerId);
    return assigned == null ? 0 : assigned.size();
  }
}
