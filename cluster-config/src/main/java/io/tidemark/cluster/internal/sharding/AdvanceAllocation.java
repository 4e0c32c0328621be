package io.tidemark.cluster.internal.sharding;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * Chooses the shards that are allocated before their first message. In a small cluster, Akka's
 * coordinator stores each allocation on all members. While one member is dead, a message for an
 * unallocated shard would therefore wait until that member is removed, even if the shard's leader
 * and the coordinator are healthy.
 *
 * <p>Invariant: only unallocated shards are chosen, and at most {@link #MAX_ALLOCATIONS} at a time.
 * A type whose shards are all allocated therefore causes no messages.
 */
public final class AdvanceAllocation {
  /** The coordinator stores allocations one by one, and requests for used shards wait meanwhile. */
  static final int MAX_ALLOCATIONS = 20;

  private final ShardIds shardIds;
  private final int shardCount;

  /** The time at which each unallocated shard was first seen to be missing, by shard number. */
  private Map<Integer, Long> missingSinceNanos = Map.of();

  public AdvanceAllocation(ShardIds shardIds, int declaredPartitions) {
    this.shardIds = shardIds;
    // The actors of partitions are kept running, which already allocates their shards.
    this.shardCount = shardIds.equals(ShardIds.PER_PARTITION) ? 0 : declaredPartitions;
  }

  /**
   * Returns the IDs of the shards to allocate now. Call this method periodically, so that it also
   * finds the shards of removed nodes, and repeats lost requests.
   *
   * @param allocatedShards the IDs of all allocated shards
   * @param hosts the nodes that can host shards
   * @param partitions looks up the nodes of the partition that a shard follows
   */
  public List<String> chooseShards(
      Set<String> allocatedShards,
      Set<String> hosts,
      IntFunction<PartitionNodes> partitions,
      long nowNanos) {
    List<String> chosen = new ArrayList<>();
    Map<Integer, Long> stillMissing = new HashMap<>();
    for (int shard = 0; shard < shardCount; shard++) {
      String shardId = shardIds.of(shard);
      if (allocatedShards.contains(shardId)) {
        continue;
      }
      long sinceNanos = missingSinceNanos.getOrDefault(shard, nowNanos);
      stillMissing.put(shard, sinceNanos);
      // The leader may be about to start the type, or the topic about to be created. Allocating the
      // shard elsewhere at once would cause a move, which stops the entities that have started.
      String leader = partitions.apply(shard).leader();
      boolean isDue =
          (leader != null && hosts.contains(leader))
              || nowNanos - sinceNanos >= ShardPlacement.MOVE_DELAY_NANOS;
      if (isDue && chosen.size() < MAX_ALLOCATIONS) {
        chosen.add(shardId);
      }
    }
    missingSinceNanos = stillMissing;
    return chosen;
  }
}
