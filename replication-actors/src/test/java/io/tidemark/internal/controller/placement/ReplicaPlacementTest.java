package io.tidemark.internal.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ReplicaPlacementTest {

  @Test
  void leaders_and_replicas_spread_evenly_over_brokers() {
    List<List<Integer>> placed =
        new ReplicaPlacement(racks("a", "a", "a"))
            .place(/* partitions= */ 6, /* replicationFactor= */ 2, /* start= */ 1, /* shift= */ 0);
    assertEquals(Map.of(0, 2L, 1, 2L, 2, 2L), count(placed.stream().map(r -> r.get(0)).toList()));
    assertEquals(
        Map.of(0, 4L, 1, 4L, 2, 4L), count(placed.stream().flatMap(List::stream).toList()));
  }

  @Test
  void no_rack_holds_two_replicas_while_another_holds_none() {
    List<RegisteredBroker> brokers = racks("a", "a", "b", "b", "c", "c");
    for (int shift = 0; shift < 7; shift++) {
      for (List<Integer> replicas :
          new ReplicaPlacement(brokers)
              .place(/* partitions= */ 12, /* replicationFactor= */ 3, shift, shift)) {
        assertEquals(
            3, new HashSet<>(replicas.stream().map(id -> brokers.get(id).rack()).toList()).size());
      }
    }
  }

  @Test
  void replicas_spread_evenly_when_there_are_more_replicas_than_racks() {
    List<RegisteredBroker> brokers = racks("a", "a", "a", "b", "b", "b");
    for (List<Integer> replicas :
        new ReplicaPlacement(brokers)
            .place(
                /* partitions= */ 12, /* replicationFactor= */ 4, /* start= */ 3, /* shift= */ 5)) {
      assertEquals(
          Map.of("a", 2L, "b", 2L),
          count(replicas.stream().map(id -> brokers.get(id).rack()).toList()));
    }
  }

  @Test
  void partitions_with_the_same_leader_have_different_followers() {
    List<List<Integer>> placed =
        new ReplicaPlacement(racks("", "", "", ""))
            .place(
                /* partitions= */ 12, /* replicationFactor= */ 2, /* start= */ 0, /* shift= */ 0);
    assertEquals(
        3, placed.stream().filter(r -> r.get(0) == 0).map(r -> r.get(1)).distinct().count());
  }

  @Test
  void fenced_brokers_are_not_used_when_enough_others_exist() {
    List<RegisteredBroker> brokers = racks("a", "b", "c", "d");
    brokers.set(2, brokers.get(2).asFenced(false));
    new ReplicaPlacement(brokers)
        .place(/* partitions= */ 8, /* replicationFactor= */ 3, /* start= */ 0, /* shift= */ 0)
        .forEach(r -> assertFalse(r.contains(2)));
  }

  @Test
  void brokers_that_are_still_starting_get_their_share_of_preferred_leaderships() {
    List<RegisteredBroker> brokers = racks("a", "b", "c");
    brokers.set(1, brokers.get(1).asFenced(false));
    brokers.set(2, brokers.get(2).asFenced(false));

    List<List<Integer>> placed =
        new ReplicaPlacement(brokers)
            .place(/* partitions= */ 6, /* replicationFactor= */ 3, /* start= */ 0, /* shift= */ 0);

    assertEquals(Map.of(0, 2L, 1, 2L, 2, 2L), count(placed.stream().map(r -> r.get(0)).toList()));
  }

  @Test
  void the_first_leader_of_a_new_topic_is_the_broker_with_the_fewest_leaderships() {
    List<RegisteredBroker> brokers = racks("a", "a", "a");
    List<Integer> leaders = new ArrayList<>();
    for (int topic = 0; topic < 30; topic++) {
      ReplicaPlacement placement = new ReplicaPlacement(brokers);
      int start =
          placement.firstLeaderPosition(
              leaders.stream().collect(Collectors.toMap(id -> id, id -> 1, Integer::sum)),
              3,
              topic * 7919);
      leaders.add(
          placement
              .place(/* partitions= */ 1, /* replicationFactor= */ 3, start, topic)
              .get(0)
              .get(0));
    }

    assertEquals(Map.of(0, 10L, 1, 10L, 2, 10L), count(leaders));
  }

  @Test
  void placement_is_deterministic() {
    List<RegisteredBroker> brokers = racks("a", "b", "a", "b");
    assertEquals(
        new ReplicaPlacement(brokers)
            .place(
                /* partitions= */ 9,
                /* replicationFactor= */ 3,
                /* start= */ -7,
                Integer.MAX_VALUE),
        new ReplicaPlacement(brokers)
            .place(
                /* partitions= */ 9,
                /* replicationFactor= */ 3,
                /* start= */ -7,
                Integer.MAX_VALUE));
  }

  @Test
  void a_placement_on_too_few_brokers_is_rejected() {
    ReplicaPlacement placement = new ReplicaPlacement(racks("a", "b"));
    assertThat(
            assertThrows(
                    IllegalArgumentException.class,
                    () ->
                        placement.place(
                            /* partitions= */ 1,
                            /* replicationFactor= */ 3,
                            /* start= */ 0,
                            /* shift= */ 0))
                .getMessage())
        .contains("3 replicas need as many brokers, but there are only 2");
  }

  private static List<RegisteredBroker> racks(String... racks) {
    List<RegisteredBroker> brokers = new ArrayList<>();
    for (String rack : racks) {
      int id = brokers.size();
      brokers.add(BrokerFixtures.brokerInRack(id, rack, /* fenced= */ false));
    }
    return brokers;
  }

  private static <T> Map<T, Long> count(List<T> values) {
    return values.stream()
        .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
  }
}
