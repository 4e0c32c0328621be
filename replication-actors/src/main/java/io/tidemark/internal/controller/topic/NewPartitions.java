package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.controller.placement.NodeReplicaCounts;
import io.tidemark.internal.controller.placement.ReplicaPlacement;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Validates and creates the partitions that the controller adds to a new or existing topic. It
 * enforces the limits on partition counts, and chooses brokers for the replicas unless the request
 * assigns them.
 *
 * @param assignment the broker IDs of each new partition's replicas, or an empty list to let this
 *     class choose them
 */
public record NewPartitions(
    String topic, int count, int replicationFactor, List<List<Integer>> assignment) {
  public static final int MAX_PARTITIONS = 1_000;
  static final int ANY_BROKER = -1;

  /** The limit on a partition's replicas, with which a topic's description fits into a message. */
  public static final int MAX_REPLICATION_FACTOR = ReplicaCount.MAX;

  /**
   * The cluster-wide limit on partitions. It bounds the nodes' memory, and the time that a failover
   * takes.
   */
  public static final int MAX_PARTITIONS_PER_CLUSTER = 10_000;

  /**
   * Checks that a topic may grow from {@code current} to {@code total} partitions, given the limits
   * per topic and per cluster. Returns a rejection, or null if it may.
   */
  public static @Nullable Failed checkCount(
      String topic, int current, int total, MetadataImage image) {
    if (total <= current || total > MAX_PARTITIONS) {
      return reject(
          ErrorCode.INVALID_PARTITIONS,
          "topic '%s' cannot have %s partitions; allowed: %s to %s",
          topic,
          total,
          current + 1,
          MAX_PARTITIONS);
    }
    int maxExisting = MAX_PARTITIONS_PER_CLUSTER - (total - current);
    if (!TopicName.isInternal(topic)
        && image.partitions().size() > maxExisting
        && countApplicationPartitions(image) > maxExisting) {
      return reject(
          ErrorCode.INVALID_PARTITIONS,
          "topic '%s' cannot have %s partitions: the limit for all topics together is %s, and %s exist already",
          topic,
          total,
          MAX_PARTITIONS_PER_CLUSTER,
          countApplicationPartitions(image));
    }
    return null;
  }

  /**
   * Counts the partitions to which the cluster-wide limit applies. Internal topics are excluded, so
   * that the limit does not depend on when they are created.
   */
  public static int countApplicationPartitions(MetadataImage image) {
    return image.topicsById().values().stream()
        .filter(topic -> !TopicName.isInternal(topic.name()))
        .mapToInt(TopicImage::partitions)
        .sum();
  }

  /**
   * Checks that the active brokers can host these partitions. Returns a rejection, or null if they
   * can.
   */
  public @Nullable Failed checkReplicas(MetadataImage image) {
    Map<Integer, RegisteredBroker> brokers = new TreeMap<>();
    image.activeBrokers().forEach(broker -> brokers.put(broker.id(), broker));
    if (brokers.values().stream().noneMatch(RegisteredBroker::isEligible)) {
      return reject(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s': no broker is available for its replicas; try again",
          topic);
    }
    if (possibleLeaders(image).isEmpty()) {
      return reject(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s': no running node that can store it has the dependency tidemark-services. Add it to their application",
          topic);
    }
    if (replicationFactor > MAX_REPLICATION_FACTOR) {
      return rejectReplicationFactor(topic, replicationFactor);
    }
    if (replicationFactor < 1 || replicationFactor > brokers.size()) {
      return reject(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "topic '%s' cannot have replication factor %s; allowed: 1 to the number of active brokers, %s so far",
          topic,
          replicationFactor,
          brokers.size());
    }
    if (!assignment.isEmpty() && assignment.size() != count) {
      return reject(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "topic '%s' gets %s partitions, but the assignment has %s",
          topic,
          count,
          assignment.size());
    }
    for (List<Integer> replicas : assignment) {
      if (replicas.size() != replicationFactor
          || new HashSet<>(replicas).size() < replicas.size()
          || !brokers.keySet().containsAll(replicas)
          || replicas.stream().map(brokers::get).noneMatch(RegisteredBroker::isEligible)) {
        return reject(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "topic '%s' cannot have a partition on %.200s; allowed: %s different brokers of %s, of which one runs",
            topic,
            replicas,
            replicationFactor,
            brokers.keySet());
      }
    }
    return null;
  }

  /** Rejects a number of replicas above {@link #MAX_REPLICATION_FACTOR}. */
  public static Failed rejectReplicationFactor(String topic, int replicationFactor) {
    return reject(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        "topic '%s' cannot have replication factor %s; allowed: at most %s",
        topic,
        replicationFactor,
        MAX_REPLICATION_FACTOR);
  }

  /**
   * Adds the records that create these partitions, with their first leaders. The topic must already
   * exist in the batch's metadata.
   *
   * @param requiredBroker a broker that gets a replica of each partition if it can host replicas,
   *     or {@link #ANY_BROKER}
   */
  void addTo(MetadataBatchBuilder changes, int requiredBroker) {
    MetadataImage image = changes.image();
    TopicImage topicImage = image.requireTopic(topic);
    IntPredicate mayLead = id -> image.mayLead(id, topic);
    PartitionLeaderElection election =
        new PartitionLeaderElection(image.brokers(), topicImage.config(), mayLead);
    List<Integer> leaders = possibleLeaders(image);
    boolean isPinned = !assignment.isEmpty();
    int nextPartition = topicImage.partitions();
    for (List<Integer> replicas :
        assignment.isEmpty() ? placeOn(candidates(image), topicImage.id(), image) : assignment) {
      List<Integer> placed = withRequiredBroker(requiredBroker, replicas, image);
      if (TopicName.isInternal(topic) && Collections.disjoint(placed, leaders)) {
        placed = withRequiredBroker(leaders.get(nextPartition % leaders.size()), placed, image);
      }
      PartitionState state = election.initialState(placed, isPinned);
      changes.add(new PartitionChanged(new PartitionId(topicImage.id(), nextPartition++), state));
    }
  }

  /** Returns the running brokers that can both get a replica of this topic and lead it. */
  private List<Integer> possibleLeaders(MetadataImage image) {
    return candidates(image).stream()
        .filter(broker -> broker.isEligible() && image.mayLead(broker.id(), topic))
        .map(RegisteredBroker::id)
        .toList();
  }

  /**
   * Substitutes the required broker for one of the replicas, if it is missing and can take a
   * replica. It replaces a replica in its own rack, which preserves the spread over racks, or else
   * the last replica.
   */
  private List<Integer> withRequiredBroker(
      int requiredBroker, List<Integer> replicas, MetadataImage image) {
    RegisteredBroker broker = image.brokers().get(requiredBroker);
    if (broker == null
        || replicas.contains(requiredBroker)
        || !broker.isEligible()
        || !candidates(image).contains(broker)) {
      return replicas;
    }
    int replaced =
        replicas.stream()
            .filter(it -> image.requireBroker(it).rack().equals(broker.rack()))
            .reduce((earlier, later) -> later)
            .orElse(replicas.get(replicas.size() - 1));
    return NodeReplicaCounts.replaced(replicas, replaced, requiredBroker);
  }

  /**
   * Chooses the brokers for each new partition, with the preferred leader first. The topic's random
   * ID serves as the seed, so that the controller stays deterministic.
   */
  public List<List<Integer>> placeReplicas(UUID topicId, MetadataImage image) {
    return placeOn(candidates(image), topicId, image);
  }

  private List<List<Integer>> placeOn(
      List<RegisteredBroker> brokers, UUID topicId, MetadataImage image) {
    ReplicaPlacement placement = new ReplicaPlacement(brokers);

    int tieBreaker = Long.hashCode(topicId.getLeastSignificantBits());
    int shift = Long.hashCode(topicId.getMostSignificantBits());
    int start =
        placement.firstLeaderPosition(image.preferredLeaders(), replicationFactor, tieBreaker);
    return placement.place(count, replicationFactor, start, shift);
  }

  /**
   * Returns the brokers on which replicas may be placed. Brokers with full disks are excluded as
   * long as enough others are running.
   */
  private List<RegisteredBroker> candidates(MetadataImage image) {
    List<RegisteredBroker> withDiskSpace =
        image.activeBrokers().stream()
            .filter(
                it ->
                    it.isEligible() && image.nodes().stateOf(it.id()).disk() != NodeState.Disk.FULL)
            .toList();
    return withDiskSpace.size() >= replicationFactor ? withDiskSpace : image.activeBrokers();
  }
}
