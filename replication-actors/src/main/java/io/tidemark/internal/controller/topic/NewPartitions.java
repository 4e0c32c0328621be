package io.tidemark.internal.controller.topic;

import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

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
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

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

  /**
   * The cluster-wide limit on partitions. It bounds the single metadata batch that changes all
   * partitions of a failed broker.
   */
  public static final int MAX_PARTITIONS_IN_ALL = 10_000;

  /** Checks that a topic may grow from {@code present} to {@code total} partitions, given the limits per topic and per cluster. Returns a rejection, or null if it may. */
  public static @Nullable Failed refuseCount(String topic, int present, int total, MetadataImage image) {
    if (total <= present || total > MAX_PARTITIONS) {
      return refuse(
          ErrorCode.INVALID_PARTITIONS,
          "topic '%s' cannot have %s partitions; allowed: %s to %s",
          topic,
          total,
          present + 1,
          MAX_PARTITIONS);
    }
    int room = MAX_PARTITIONS_IN_ALL - (total - present);
    if (image.partitions().size() > room && ofApplications(image) > room) {
      return refuse(
          ErrorCode.INVALID_PARTITIONS,
          "topic '%s' cannot have %s partitions: the limit for all topics together is %s, and %s exist already",
          topic,
          total,
          MAX_PARTITIONS_IN_ALL,
          ofApplications(image));
    }
    return null;
  }

  /**
   * Counts the partitions to which the cluster-wide limit applies. Internal topics are excluded, so
   * that the limit does not depend on when they are created.
   */
  public static int ofApplications(MetadataImage image) {
    return image.topicsById().values().stream()
        .filter(topic -> !TopicName.isInternal(topic.name()))
        .mapToInt(TopicImage::partitions)
        .sum();
  }

  /** Checks that the active brokers can host these partitions. Returns a rejection, or null if they can. */
  public @Nullable Failed refusal(MetadataImage image) {
    Map<Integer, RegisteredBroker> brokers = new TreeMap<>();
    image.activeBrokers().forEach(broker -> brokers.put(broker.id(), broker));
    if (brokers.values().stream().noneMatch(RegisteredBroker::eligible)) {
      return refuse(
          ErrorCode.LEADER_NOT_AVAILABLE,
          "topic '%s': no broker is available for its replicas; try again",
          topic);
    }
    if (replicationFactor < 1 || replicationFactor > brokers.size()) {
      return refuse(
          ErrorCode.INVALID_REPLICATION_FACTOR,
          "topic '%s' cannot have replication factor %s; allowed: 1 to the number of active brokers, %s so far",
          topic,
          replicationFactor,
          brokers.size());
    }
    if (!assignment.isEmpty() && assignment.size() != count) {
      return refuse(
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
          || replicas.stream().map(brokers::get).noneMatch(RegisteredBroker::eligible)) {
        return refuse(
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

  /**
   * Adds the records that create these partitions, with their first leaders. The topic must already exist in the batch's metadata.
   *
   * @param required a broker that gets a replica of each partition if it can host replicas, or {@link #ANY_BROKER}
   */
  void addTo(MetadataBatchBuilder changes, int required) {
    MetadataImage image = changes.image();
    TopicImage known = image.requireTopic(topic);
    PartitionLeaderElection election = new PartitionLeaderElection(image.brokers(), known.config());
    PartitionLeaderElection withoutRejoining =
        new PartitionLeaderElection(withRejoiningBrokersFenced(image), known.config());
    boolean isPinned = !assignment.isEmpty();
    int next = known.partitions();
    for (List<Integer> replicas :
        assignment.isEmpty() ? placement(known.id(), image) : assignment) {
      List<Integer> placed = including(required, replicas, image);
      PartitionState state = withoutRejoining.create(placed, isPinned);
      if (state.isr().isEmpty()) {
        state = election.create(placed, isPinned);
      }
      changes.add(new PartitionChanged(new PartitionId(known.id(), next++), state));
    }
  }

  /**
   * Returns the brokers, with those marked as fenced that have restarted and are not back in the
   * Akka cluster. They cannot run replicas yet, which a stale DNS answer can prolong by a minute,
   * so a new partition must not wait for them.
   */
  private static Map<Integer, RegisteredBroker> withRejoiningBrokersFenced(MetadataImage image) {
    Map<Integer, RegisteredBroker> brokers = new HashMap<>(image.brokers());
    for (RegisteredBroker broker : image.brokers().values()) {
      if (isRejoining(broker, image)) {
        brokers.put(broker.id(), broker.asFenced(/* sessionExpired= */ false));
      }
    }
    return brokers;
  }

  /** Returns whether the broker has restarted and is not back in the Akka cluster: it is no recognized member, and has replicas but none in sync. A broker of a new cluster does not count, so that the first leaders are spread evenly. */
  private static boolean isRejoining(RegisteredBroker broker, MetadataImage image) {
    if (image.nodes().recognized().hasMember(broker.uid())) {
      return false;
    }
    List<PartitionId> replicas = image.partitionsOn(broker.id());
    return !replicas.isEmpty()
        && replicas.stream().noneMatch(it -> image.requirePartition(it).isr().contains(broker.id()));
  }

  /**
   * Substitutes the required broker for one of the replicas, if it is missing and can take a
   * replica. It replaces a replica in its own rack, which preserves the spread over racks, or else
   * the last replica.
   */
  private List<Integer> including(int required, List<Integer> replicas, MetadataImage image) {
    RegisteredBroker broker = image.brokers().get(required);
    if (broker == null
        || replicas.contains(required)
        || !broker.eligible()
        || !candidates(image).contains(broker)) {
      return replicas;
    }
    int replaced =
        replicas.stream()
            .filter(it -> image.requireBroker(it).rack().equals(broker.rack()))
            .reduce((earlier, later) -> later)
            .orElse(replicas.get(replicas.size() - 1));
    return NodeReplicaCounts.replaced(replicas, replaced, required);
  }

  /** Chooses the brokers for each new partition, with the preferred leader first. The topic's random ID serves as the seed, so that the controller stays deterministic. */
  public List<List<Integer>> placement(UUID topicId, MetadataImage image) {
    ReplicaPlacement placement = new ReplicaPlacement(candidates(image));

    int toss = Long.hashCode(topicId.getLeastSignificantBits());
    int shift = Long.hashCode(topicId.getMostSignificantBits());
    int start = placement.fewestLeaderships(image.preferredLeaders(), replicationFactor, toss);
    return placement.place(count, replicationFactor, start, shift);
  }

  /**
   * Returns the brokers on which replicas may be placed. Brokers with full disks are excluded as
   * long as enough others are running.
   */
  private List<RegisteredBroker> candidates(MetadataImage image) {
    List<RegisteredBroker> withRoom =
        image.activeBrokers().stream()
            .filter(it -> it.eligible() && image.nodes().of(it.id()).disk() != NodeState.Disk.FULL)
            .toList();
    return withRoom.size() >= replicationFactor ? withRoom : image.activeBrokers();
  }
}
