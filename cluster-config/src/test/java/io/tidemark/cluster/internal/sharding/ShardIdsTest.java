package io.tidemark.cluster.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardIdsTest {
  private static int[] followedPartitions(ShardIds ids, int shardCount, int partitionCount) {
    return IntStream.range(0, shardCount)
        .map(shard -> ids.followedPartition(shard, shardCount, partitionCount))
        .toArray();
  }

  @Test
  void a_range_of_slices_follows_the_partition_that_stores_most_of_it() {
    ShardIds ids = ShardIds.bySlice(16);

    assertThat(followedPartitions(ids, 16, 4))
        .containsExactly(0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3);
    assertThat(followedPartitions(ids, 16, 3))
        .containsExactly(0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 2);
  }

  @Test
  void a_journal_with_as_many_partitions_as_shards_has_one_shard_on_each_partition() {
    assertThat(followedPartitions(ShardIds.bySlice(5), 5, 5)).containsExactly(0, 1, 2, 3, 4);
  }

  @Test
  void a_shard_by_key_keeps_its_partition_when_partitions_are_added() {
    assertThat(followedPartitions(ShardIds.byKey(3), 3, 6)).containsExactly(0, 1, 2);
  }
}
