package io.tidemark.coordinator.group;

import io.tidemark.coordinator.TopicPartitions;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Distributes partitions evenly to the members that subscribe to their topics, with as few moves as
 * possible (KIP-54, KIP-429). The result depends only on the content of the input, not on its
 * order.
 */
final class PartitionAssignor {
  private record Eligible(PartitionId partition, List<String> members) {}

  private final Map<String, Integer> load = new HashMap<>();
  private final Map<PartitionId, String> owners = new HashMap<>();
  private final List<Eligible> partitions = new ArrayList<>();

  /**
   * @param subscriptions topics by member ID
   * @param topics the existing topics
   * @param held the current assignment
   */
  private PartitionAssignor(
      Map<String, List<String>> subscriptions,
      Map<String, TopicPartitions> topics,
      Map<PartitionId, String> held) {
    Map<String, List<String>> subscribers = new TreeMap<>();
    new TreeMap<>(subscriptions)
        .forEach(
            (member, subscribedTopics) -> {
              load.put(member, 0);
              for (String topic : new HashSet<>(subscribedTopics)) {
                subscribers.computeIfAbsent(topic, key -> new ArrayList<>()).add(member);
              }
            });
    subscribers.forEach(
        (name, members) -> {
          TopicPartitions topic = topics.get(name);
          for (int i = 0; topic != null && i < topic.count(); i++) {
            partitions.add(new Eligible(new PartitionId(topic.id(), i), members));
          }
        });
    for (Eligible each : partitions) {
      String holder = held.get(each.partition());
      if (holder != null && each.members().contains(holder)) {
        give(each.partition(), holder);
      }
    }
  }

  static Map<String, Set<PartitionId>> assign(
      Map<String, List<String>> subscriptions,
      Map<String, TopicPartitions> topics,
      Map<PartitionId, String> held) {
    return new PartitionAssignor(subscriptions, topics, held).result();
  }

  private Map<String, Set<PartitionId>> result() {
    for (Eligible each : partitions) {
      if (!owners.containsKey(each.partition())) {
        give(each.partition(), leastLoaded(each));
      }
    }
    while (balanceLoads()) {}
    Map<String, Set<PartitionId>> assignment = new HashMap<>();
    load.keySet().forEach(member -> assignment.put(member, new HashSet<>()));
    owners.forEach((partition, member) -> assignment.get(member).add(partition));
    return assignment;
  }

  /** Terminates, because each move reduces the sum of the squared loads. */
  private boolean balanceLoads() {
    boolean moved = false;
    for (Eligible each : partitions) {
      String owner = owners.get(each.partition());
      String least = leastLoaded(each);
      if (load.get(owner) > load.get(least) + 1) {
        load.merge(owner, -1, Integer::sum);
        give(each.partition(), least);
        moved = true;
      }
    }
    return moved;
  }

  private void give(PartitionId partition, String member) {
    owners.put(partition, member);
    load.merge(member, 1, Integer::sum);
  }

  private String leastLoaded(Eligible partition) {
    String least = null;
    for (String member : partition.members()) {
      if (least == null || load.get(member) < load.get(least)) {
        least = member;
      }
    }
    return least;
  }
}
