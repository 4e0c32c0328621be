package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.ConsumerProtocol.Subscription;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lets consumers of Kafka's classic group protocol share a group with Tidemark's own consumers or
 * KIP-848 consumers, for example during a rolling migration.
 *
 * <p>In the classic protocol, one consumer computes the assignments. That consumer would not know
 * about the members that use other protocols, so the coordinator assigns all partitions. It
 * represents each classic consumer by a placeholder member, called a proxy, and passes the proxy's
 * partitions to the consumer in a classic rebalance.
 *
 * <p>Invariant: a proxy holds every partition that its consumer may still read. It releases
 * partitions only when all classic consumers have joined the next rebalance and reported which
 * partitions they still own.
 */
record MixedProtocolGroup(Group group, Map<String, TopicIdAndPartitionCount> topics) {
  private static final Subscription EMPTY_SUBSCRIPTION = new Subscription(List.of(), Map.of());

  private static String proxyId(ClassicMembership member) {
    return Group.Member.PROXY_PREFIX + ClassicMemberIds.stablePartOf(member.id());
  }

  private static Subscription subscription(ClassicMembership member) {
    return member.subscription().orElse(EMPTY_SUBSCRIPTION);
  }

  private List<ClassicMembership.Assigned> classicConsumers() {
    return group.classic() == null ? List.of() : group.classic().members();
  }

  private List<Group.Member> proxies() {
    return group.members.values().stream().filter(Group.Member::isProxy).toList();
  }

  private Group.@Nullable Member proxyOf(ClassicMembership.Assigned consumer) {
    return group.members.get(proxyId(consumer.member()));
  }

  /** Returns a classic consumer's proxy, which {@link #updateProxies} must have created. */
  private Group.Member requireProxy(ClassicMembership.Assigned consumer) {
    Group.Member proxy = proxyOf(consumer);
    if (proxy == null) {
      throw new IllegalStateException(
          "classic consumer '%s' has no proxy".formatted(consumer.member().id()));
    }
    return proxy;
  }

  /**
   * Creates the proxies when the first member of another protocol joins, and removes them when the
   * last one leaves.
   */
  void handleMembersChanged() {
    if (!group.coordinatorAssigns()) {
      proxies().forEach(group::remove);
    } else if (proxies().isEmpty()) {
      updateProxies();
      classicConsumers()
          .forEach(it -> group.assignFreePartitions(requireProxy(it), assignmentOf(it)));
      classicConsumers().forEach(it -> group.assignFreePartitions(requireProxy(it), ownedBy(it)));
    }
  }

  /**
   * Adds, updates and removes proxies to match the classic consumers. Returns whether the target
   * assignment must be recomputed.
   */
  boolean updateProxies() {
    Set<Group.Member> obsolete = new HashSet<>(proxies());
    boolean changed = false;
    for (ClassicMembership.Assigned consumer : classicConsumers()) {
      Group.Member proxy = proxyOf(consumer);
      if (proxy == null) {
        proxy = group.add(proxyId(consumer.member()), 0, List.of(), 0);
      }
      List<String> subscribedTopics = subscription(consumer.member()).topics();
      changed |= !obsolete.remove(proxy) || !subscribedTopics.equals(proxy.topics());
      proxy.subscribe(subscribedTopics);
    }
    obsolete.forEach(group::remove);
    return changed || !obsolete.isEmpty();
  }

  /**
   * Restores the proxies' topics from their consumers' subscriptions, because the group's record
   * does not store them twice.
   */
  void restoreTopics() {
    for (ClassicMembership.Assigned consumer : classicConsumers()) {
      Group.Member proxy = proxyOf(consumer);
      if (proxy != null) {
        proxy.subscribe(subscription(consumer.member()).topics());
      }
    }
  }

  /**
   * Releases the partitions that must move and that their consumers no longer own. Call this only
   * when all classic consumers have rejoined.
   */
  void releaseRevoked() {
    for (ClassicMembership.Assigned consumer : classicConsumers()) {
      Group.Member proxy = requireProxy(consumer);
      Set<PartitionId> kept = ownedBy(consumer);
      kept.addAll(proxy.target());
      group.releasePartitions(proxy, kept);
    }
  }

  /**
   * Encodes each proxy's partitions as its consumer's assignment for the next generation, and
   * returns the assignments by member ID.
   */
  Map<String, ByteBuffer> assign() {
    Map<String, ByteBuffer> all = new HashMap<>();
    for (ClassicMembership.Assigned consumer : classicConsumers()) {
      Group.Member proxy = requireProxy(consumer);
      proxy.recordClassicAssignment(new HashSet<>(proxy.assignment()));
      Map<String, List<Integer>> partitionsByTopic = new TreeMap<>();
      for (AssignedPartition each : group.assignment(proxy)) {
        partitionsByTopic
            .computeIfAbsent(each.topic(), name -> new ArrayList<>())
            .add(each.partition().partition());
      }
      all.put(consumer.member().id(), ConsumerProtocol.encodeAssignment(partitionsByTopic));
    }
    return all;
  }

  /**
   * Returns whether a classic consumer must get or release a partition, which requires a rebalance.
   */
  boolean needsRebalance() {
    for (ClassicMembership.Assigned consumer : classicConsumers()) {
      Group.Member proxy = proxyOf(consumer);
      if (proxy == null) {
        return true;
      }
      Set<PartitionId> assigned = proxy.classicAssignment();
      if (assigned == null) {
        assigned = assignmentOf(consumer);
        proxy.recordClassicAssignment(assigned);
      }
      if (!assigned.equals(proxy.held) || !assigned.equals(proxy.assignment())) {
        return true;
      }
    }
    return false;
  }

  Set<PartitionId> assignmentOf(ClassicMembership.Assigned consumer) {
    return existingPartitions(ConsumerProtocol.decodeAssignment(consumer.assignment()));
  }

  /** Returns the partitions that the consumer reported as still owned when it last joined. */
  private Set<PartitionId> ownedBy(ClassicMembership.Assigned consumer) {
    return existingPartitions(subscription(consumer.member()).owned());
  }

  /**
   * Converts topic names and partition numbers to IDs, and omits the partitions that do not exist.
   */
  private Set<PartitionId> existingPartitions(Map<String, List<Integer>> partitionsByTopic) {
    Set<PartitionId> all = new HashSet<>();
    partitionsByTopic.forEach(
        (name, partitionNumbers) -> {
          TopicIdAndPartitionCount topic = topics.get(name);
          if (topic != null) {
            partitionNumbers.stream()
                .filter(it -> it >= 0 && it < topic.count())
                .forEach(it -> all.add(new PartitionId(topic.id(), it)));
          }
        });
    return all;
  }
}
