package io.tidemark.cluster.internal.sharding;

import static io.tidemark.cluster.internal.sharding.AdvanceAllocation.MAX_ALLOCATIONS;
import static io.tidemark.cluster.internal.sharding.ShardPlacement.MOVE_DELAY_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AdvanceAllocationTest {
  private static final Set<String> HOSTS = Set.of("a", "b");
  private static final PartitionNodes LED_BY_A_HOST = new PartitionNodes("a", List.of("a", "c"));
  private static final PartitionNodes LED_ELSEWHERE = new PartitionNodes("c", List.of("c", "a"));

  private AdvanceAllocation allocation = new AdvanceAllocation(ShardIds.byKey(2), 2);

  @Test
  void an_unallocated_shard_is_requested_until_it_is_allocated_and_again_after_it_has_stopped() {
    assertThat(choose(Set.of("0-of-2"), LED_BY_A_HOST, 0)).containsExactly("1-of-2");
    assertThat(choose(Set.of("0-of-2"), LED_BY_A_HOST, 1)).containsExactly("1-of-2");
    assertThat(choose(Set.of("0-of-2", "1-of-2"), LED_BY_A_HOST, 2)).isEmpty();
    assertThat(choose(Set.of("1-of-2"), LED_BY_A_HOST, 3)).containsExactly("0-of-2");
  }

  @Test
  void a_shard_waits_for_a_leader_that_has_not_started_the_type_each_time_that_it_is_unallocated() {
    assertThat(choose(Set.of("0-of-2"), LED_ELSEWHERE, 0)).isEmpty();
    assertThat(choose(Set.of("0-of-2"), LED_ELSEWHERE, MOVE_DELAY_NANOS - 1)).isEmpty();
    assertThat(choose(Set.of("0-of-2"), LED_ELSEWHERE, MOVE_DELAY_NANOS)).containsExactly("1-of-2");
    assertThat(choose(Set.of("0-of-2", "1-of-2"), LED_ELSEWHERE, MOVE_DELAY_NANOS)).isEmpty();
    assertThat(choose(Set.of("0-of-2"), LED_ELSEWHERE, 3 * MOVE_DELAY_NANOS)).isEmpty();
  }

  @Test
  void the_shards_of_a_missing_topic_are_allocated_after_the_delay() {
    allocation = new AdvanceAllocation(ShardIds.bySlice(1), 1);

    assertThat(choose(Set.of(), PartitionNodes.UNKNOWN, 0)).isEmpty();
    assertThat(choose(Set.of(), PartitionNodes.UNKNOWN, MOVE_DELAY_NANOS))
        .containsExactly("0-of-1-by-slice");
  }

  @Test
  void many_shards_are_allocated_in_bounded_rounds() {
    int shardCount = 3 * MAX_ALLOCATIONS;
    allocation = new AdvanceAllocation(ShardIds.byKey(shardCount), shardCount);
    Set<String> allocated = new HashSet<>();

    for (int round = 1; round <= 3; round++) {
      allocated.addAll(choose(allocated, LED_BY_A_HOST, round));
      assertThat(allocated).hasSize(round * MAX_ALLOCATIONS);
    }

    assertThat(choose(allocated, LED_BY_A_HOST, 4)).isEmpty();
  }

  @Test
  void the_shards_of_the_actors_of_partitions_are_not_requested() {
    allocation = new AdvanceAllocation(ShardIds.PER_PARTITION, 2);

    assertThat(choose(Set.of(), LED_BY_A_HOST, 0)).isEmpty();
  }

  private List<String> choose(Set<String> allocated, PartitionNodes nodes, long nowNanos) {
    return allocation.chooseShards(allocated, HOSTS, _ -> nodes, nowNanos);
  }
}
