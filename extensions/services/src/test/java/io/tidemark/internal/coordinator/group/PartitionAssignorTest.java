package io.tidemark.internal.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionAssignorTest {
  private static final UUID ORDERS = new UUID(1, 1);
  private static final UUID BILLS = new UUID(2, 2);

  private static Map<PartitionId, String> owners(Map<String, Set<PartitionId>> assignment) {
    Map<PartitionId, String> owners = new HashMap<>();
    assignment.forEach(
        (member, partitions) ->
            partitions.forEach(
                partition -> assertEquals(null, owners.put(partition, member), "given twice")));
    return owners;
  }

  @Test
  void adding_a_member_moves_only_the_partitions_that_the_new_member_gets() {
    Map<String, TopicIdAndPartitionCount> topics =
        Map.of("orders", new TopicIdAndPartitionCount(ORDERS, 9));
    Map<String, List<String>> two = Map.of("a", List.of("orders"), "b", List.of("orders"));
    Map<PartitionId, String> before =
        owners(PartitionAssignor.assign(two, topics, Map.of(), false));
    Map<String, List<String>> three = new HashMap<>(two);
    three.put("c", List.of("orders"));

    Map<String, Set<PartitionId>> after = PartitionAssignor.assign(three, topics, before, false);

    after.forEach((member, partitions) -> assertEquals(3, partitions.size(), member));
    long moved =
        owners(after).entrySet().stream()
            .filter(it -> !it.getValue().equals(before.get(it.getKey())))
            .count();
    assertEquals(3, moved);
  }

  @Test
  void subscribed_partitions_are_assigned_once_evenly_and_stickily() {
    for (long seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      Map<String, TopicIdAndPartitionCount> topics = new HashMap<>();
      topics.put("orders", new TopicIdAndPartitionCount(ORDERS, random.nextInt(12)));
      topics.put("bills", new TopicIdAndPartitionCount(BILLS, random.nextInt(12)));
      Map<String, List<String>> members = new HashMap<>();
      for (int i = 0; i <= random.nextInt(6); i++) {
        List<String> subscribedTopics = new ArrayList<>(List.of("orders", "bills", "none"));
        subscribedTopics.remove(random.nextInt(3));
        members.put("m" + i, subscribedTopics);
      }

      Map<String, Set<PartitionId>> assignment =
          PartitionAssignor.assign(members, topics, Map.of(), false);

      Map<PartitionId, String> owners = owners(assignment);
      String what = "seed " + seed + ": " + assignment;
      int subscribedTopics = 0;
      for (Map.Entry<String, TopicIdAndPartitionCount> topic : topics.entrySet()) {
        List<String> takers =
            members.keySet().stream()
                .filter(it -> members.get(it).contains(topic.getKey()))
                .toList();
        subscribedTopics += takers.isEmpty() ? 0 : topic.getValue().count();
        for (int i = 0; i < topic.getValue().count() && !takers.isEmpty(); i++) {
          String owner = owners.get(new PartitionId(topic.getValue().id(), i));
          int least = takers.stream().mapToInt(it -> assignment.get(it).size()).min().orElseThrow();
          assertTrue(takers.contains(owner), what);
          assertThat(assignment.get(owner).size()).as(what).isLessThanOrEqualTo(least + 1);
        }
      }
      assertEquals(subscribedTopics, owners.size(), what);
      assertEquals(assignment, PartitionAssignor.assign(members, topics, owners, false), what);
    }
  }

  @Test
  void co_partitioned_topics_keep_equal_partition_numbers_on_the_same_member_as_members_join() {
    Map<String, TopicIdAndPartitionCount> topics =
        Map.of(
            "orders",
            new TopicIdAndPartitionCount(ORDERS, 12),
            "bills",
            new TopicIdAndPartitionCount(BILLS, 12));
    Map<String, List<String>> members = new HashMap<>();
    Map<PartitionId, String> owners = Map.of();
    for (int count = 1; count <= 4; count++) {
      members.put("m" + count, List.of("orders", "bills"));
      var assignment = PartitionAssignor.assign(members, topics, owners, true);
      owners = owners(assignment);

      for (int i = 0; i < 12; i++) {
        assertEquals(owners.get(new PartitionId(ORDERS, i)), owners.get(new PartitionId(BILLS, i)));
      }
      assertEquals(24 / count, assignment.get("m" + count).size());
      assertEquals(assignment, PartitionAssignor.assign(members, topics, owners, true));
    }
  }
}
