package io.tidemark.internal.coordinator.group;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes a consumer group's partition assignment at the group coordinator. It spreads the
 * partitions evenly over the members that subscribe to their topics, and prefers to leave each
 * partition with its current owner, like Kafka's sticky assignors (KIP-54, KIP-429). The result
 * depends only on the content of the input, not on its order.
 *
 * <p>Normally, it also gives the partitions that have the same number in different topics to one
 * member, as Kafka's range assignor does. This applies to topics with the same subscribers and the
 * same number of partitions, which are the ones that can be joined by key. It is not done for a
 * group that consists only of KIP-848 consumers, unless one of them asks for the {@code range}
 * assignor.
 */
final class PartitionAssignor {
  /**
   * The members that subscribe to a topic, as indexes of {@link #memberIds}. Topics with the same
   * subscribers share one instance.
   */
  private final class Subscribers {
    private final BitSet members;
    private int leastLoaded;

    /** The value of {@link #moves} when the least loaded member was cached. */
    private long cachedAtMove = -1;

    Subscribers(BitSet members) {
      this.members = members;
    }

    /** Returns the index of the subscriber that has the fewest partitions. */
    int leastLoaded() {
      if (cachedAtMove != moves) {
        cachedAtMove = moves;
        leastLoaded = members.nextSetBit(0);
        for (int i = leastLoaded; i >= 0; i = members.nextSetBit(i + 1)) {
          if (load[i] < load[leastLoaded]) {
            leastLoaded = i;
          }
        }
      }
      return leastLoaded;
    }
  }

  /** Partitions that go to the same member. */
  private static final class Unit {
    private final List<PartitionId> partitions;
    private final Subscribers subscribers;
    private int owner = -1;

    Unit(List<PartitionId> partitions, Subscribers subscribers) {
      this.partitions = partitions;
      this.subscribers = subscribers;
    }
  }

  /**
   * Topics with equal keys are assigned together.
   *
   * @param topic the topic's name if it is assigned on its own, and otherwise null
   */
  private record Key(Subscribers members, int partitions, @Nullable String topic) {}

  private final List<String> memberIds;

  /** The number of partitions that each member has, in the order of {@link #memberIds}. */
  private final int[] load;

  private long moves;
  private final List<Unit> units = new ArrayList<>();

  private PartitionAssignor(
      Map<String, List<String>> subscriptions,
      Map<String, TopicIdAndPartitionCount> topics,
      boolean coPartitioned) {
    memberIds = subscriptions.keySet().stream().sorted().toList();
    load = new int[memberIds.size()];
    Map<List<String>, BitSet> bySubscription = new HashMap<>();
    // Handle each run of members with equal subscriptions at once. Hashing the topic list for every
    // member would cost more than the rest of the assignment.
    for (int from = 0, to = 0; from < memberIds.size(); from = to) {
      List<String> names =
          requireNonNull(
              subscriptions.get(memberIds.get(from)), "the member IDs are this map's keys");
      while (to < memberIds.size() && names.equals(subscriptions.get(memberIds.get(to)))) {
        to++;
      }
      bySubscription.computeIfAbsent(names, key -> new BitSet()).set(from, to);
    }
    Map<String, BitSet> subscribers = new TreeMap<>();
    bySubscription.forEach(
        (names, members) ->
            names.forEach(it -> subscribers.computeIfAbsent(it, key -> new BitSet()).or(members)));
    Map<BitSet, Subscribers> shared = new HashMap<>();
    Map<Key, List<UUID>> topicsByKey = new LinkedHashMap<>();
    subscribers.forEach(
        (name, members) -> {
          TopicIdAndPartitionCount topic = topics.get(name);
          if (topic != null) {
            Key key =
                new Key(
                    shared.computeIfAbsent(members, Subscribers::new),
                    topic.count(),
                    coPartitioned ? null : name);
            topicsByKey.computeIfAbsent(key, absent -> new ArrayList<>()).add(topic.id());
          }
        });
    topicsByKey.forEach(
        (key, topicIds) -> {
          for (int i = 0; i < key.partitions(); i++) {
            int number = i;
            units.add(
                new Unit(
                    topicIds.stream().map(id -> new PartitionId(id, number)).toList(),
                    key.members()));
          }
        });
    // Assign large units first, so that the small ones can even out the load.
    units.sort(Comparator.comparingInt(it -> -it.partitions.size()));
  }

  /**
   * Computes the target assignment, and returns each member's partitions by member ID.
   *
   * @param subscriptions topics by member ID
   * @param topics the existing topics
   * @param currentOwners the current assignment
   * @param coPartitioned whether partitions of the same number stay together
   */
  static Map<String, Set<PartitionId>> assign(
      Map<String, List<String>> subscriptions,
      Map<String, TopicIdAndPartitionCount> topics,
      Map<PartitionId, String> currentOwners,
      boolean coPartitioned) {
    return new PartitionAssignor(subscriptions, topics, coPartitioned)
        .computeAssignment(currentOwners);
  }

  /**
   * Leaves partitions with their current owners, gives the others to the least loaded subscribers,
   * and then evens out the load.
   */
  private Map<String, Set<PartitionId>> computeAssignment(Map<PartitionId, String> currentOwners) {
    for (Unit unit : units) {
      unit.partitions.stream()
          .map(currentOwners::get)
          .map(holder -> holder == null ? -1 : Collections.binarySearch(memberIds, holder))
          .filter(holder -> holder >= 0 && unit.subscribers.members.get(holder))
          .findFirst()
          .ifPresent(holder -> assignUnit(unit, holder));
    }
    for (Unit unit : units) {
      if (unit.owner < 0) {
        assignUnit(unit, unit.subscribers.leastLoaded());
      }
    }
    while (balanceLoads()) {}
    Map<String, Set<PartitionId>> assignment = new HashMap<>();
    List<Set<PartitionId>> byMemberIndex = new ArrayList<>();
    for (String memberId : memberIds) {
      Set<PartitionId> partitions = new HashSet<>();
      assignment.put(memberId, partitions);
      byMemberIndex.add(partitions);
    }
    units.forEach(unit -> byMemberIndex.get(unit.owner).addAll(unit.partitions));
    return assignment;
  }

  /**
   * Moves units to less loaded members, and returns whether any moved. Repeating this terminates,
   * because each move reduces the sum of the squared loads.
   */
  private boolean balanceLoads() {
    boolean moved = false;
    for (Unit unit : units) {
      int leastLoaded = unit.subscribers.leastLoaded();
      if (load[unit.owner] > load[leastLoaded] + unit.partitions.size()) {
        load[unit.owner] -= unit.partitions.size();
        assignUnit(unit, leastLoaded);
        moved = true;
      }
    }
    return moved;
  }

  private void assignUnit(Unit unit, int member) {
    unit.owner = member;
    load[member] += unit.partitions.size();
    moves++;
  }
}
