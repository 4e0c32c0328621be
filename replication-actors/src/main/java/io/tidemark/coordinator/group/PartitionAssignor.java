package io.tidemark.coordinator.group;

import io.tidemark.coordinator.TopicPartitions;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Distributes partitions evenly to the members that subscribe to their topics, with as few moves as
 * possible (KIP-54, KIP-429). The result depends only on the content of the input, not on its
 * order.
 *
 * <p>It can keep partitions of the same number together, as Kafka's range assignor does. This holds
 * for topics with the same subscribers and the same number of partitions, which are the ones that
 * can be joined by key.
 */
final class PartitionAssignor {
  /** Partitions that go to the same member. */
  private static final class Unit {
    private final List<PartitionId> partitions;
    private final List<String> members;
    private String owner;

    Unit(List<PartitionId> partitions, List<String> members) {
      this.partitions = partitions;
      this.members = members;
    }
  }

  /**
   * Topics with equal keys are assigned together.
   *
   * @param topic null when the topic may be together with others
   */
  private record Key(List<String> members, int partitions, String topic) {}

  private final Map<String, Integer> load = new HashMap<>();
  private final List<Unit> units = new ArrayList<>();

  private PartitionAssignor(
      Map<String, List<String>> subscriptions,
      Map<String, TopicPartitions> topics,
      boolean together) {
    Map<String, List<String>> subscribers = new TreeMap<>();
    new TreeMap<>(subscriptions)
        .forEach(
            (member, subscribedTopics) -> {
              load.put(member, 0);
              for (String topic : new HashSet<>(subscribedTopics)) {
                subscribers.computeIfAbsent(topic, key -> new ArrayList<>()).add(member);
              }
            });
    Map<Key, List<UUID>> alike = new LinkedHashMap<>();
    subscribers.forEach(
        (name, members) -> {
          TopicPartitions topic = topics.get(name);
          if (topic != null) {
            Key key = new Key(members, topic.count(), together ? null : name);
            alike.computeIfAbsent(key, absent -> new ArrayList<>()).add(topic.id());
          }
        });
    alike.forEach(
        (key, ids) -> {
          for (int i = 0; i < key.partitions(); i++) {
            int number = i;
            units.add(
                new Unit(
                    ids.stream().map(id -> new PartitionId(id, number)).toList(), key.members()));
          }
        });
    // The small ones come last, and fill the gaps.
    units.sort(Comparator.comparingInt(it -> -it.partitions.size()));
  }

  /**
   * @param subscriptions topics by member ID
   * @param topics the existing topics
   * @param held the current assignment
   * @param together whether partitions of the same number stay together
   */
  static Map<String, Set<PartitionId>> assign(
      Map<String, List<String>> subscriptions,
      Map<String, TopicPartitions> topics,
      Map<PartitionId, String> held,
      boolean together) {
    return new PartitionAssignor(subscriptions, topics, together).result(held);
  }

  private Map<String, Set<PartitionId>> result(Map<PartitionId, String> held) {
    for (Unit unit : units) {
      unit.partitions.stream()
          .map(held::get)
          .filter(holder -> holder != null && unit.members.contains(holder))
          .findFirst()
          .ifPresent(holder -> give(unit, holder));
    }
    for (Unit unit : units) {
      if (unit.owner == null) {
        give(unit, leastLoaded(unit));
      }
    }
    while (balanceLoads()) {}
    Map<String, Set<PartitionId>> assignment = new HashMap<>();
    load.keySet().forEach(member -> assignment.put(member, new HashSet<>()));
    units.forEach(unit -> assignment.get(unit.owner).addAll(unit.partitions));
    return assignment;
  }

  /** Terminates, because each move reduces the sum of the squared loads. */
  private boolean balanceLoads() {
    boolean moved = false;
    for (Unit unit : units) {
      String least = leastLoaded(unit);
      if (load.get(unit.owner) > load.get(least) + unit.partitions.size()) {
        load.merge(unit.owner, -unit.partitions.size(), Integer::sum);
        give(unit, least);
        moved = true;
      }
    }
    return moved;
  }

  private void give(Unit unit, String member) {
    unit.owner = member;
    load.merge(member, unit.partitions.size(), Integer::sum);
  }

  private String leastLoaded(Unit unit) {
    String least = null;
    for (String member : unit.members) {
      if (least == null || load.get(member) < load.get(least)) {
        least = member;
      }
    }
    return least;
  }
}
