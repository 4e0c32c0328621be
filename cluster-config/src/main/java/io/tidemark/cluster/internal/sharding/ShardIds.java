package io.tidemark.cluster.internal.sharding;

import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * Converts between partition numbers and the shard IDs of one shard type. Each partition has
 * exactly one ID, so that no two shards stand for the same partition.
 *
 * @param suffix the text that follows the partition number
 */
public record ShardIds(String suffix) {
  /** The IDs of a type with one actor for each partition, such as {@code 3}. */
  public static final ShardIds PER_PARTITION = new ShardIds("");

  private static final String BY_SLICE = "-by-slice";
  private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,8}");

  /**
   * Returns the IDs of a type with entities by key, such as {@code 3-of-6}. A key's partition
   * depends on the partition count, so the ID reveals the count to the shard coordinator.
   */
  public static ShardIds byKey(int partitionCount) {
    return new ShardIds("-of-" + partitionCount);
  }

  /** Returns the IDs of a type whose entities belong to the partitions of their journal slices. */
  public static ShardIds bySlice(int partitionCount) {
    return new ShardIds("-of-" + partitionCount + BY_SLICE);
  }

  /** Returns whether each shard is a range of a journal's slices. */
  public boolean isBySlice() {
    return suffix.endsWith(BY_SLICE);
  }

  /**
   * Returns the partition whose leader a shard follows, which is the shard's own number unless a
   * journal has fewer partitions than shards. A range of slices then follows the partition that
   * stores its middle.
   */
  public int followedPartition(int shard, int shardCount, int partitionCount) {
    return isBySlice() ? (2 * shard + 1) * partitionCount / (2 * shardCount) : shard;
  }

  public String of(int partition) {
    return partition + suffix;
  }

  /** Returns a shard's partition, or nothing if the shard's ID is not one of these IDs. */
  public OptionalInt partitionOf(String shardId) {
    if (!shardId.endsWith(suffix)) {
      return OptionalInt.empty();
    }
    String number = shardId.substring(0, shardId.length() - suffix.length());
    return NUMBER.matcher(number).matches()
        ? OptionalInt.of(Integer.parseInt(number))
        : OptionalInt.empty();
  }

  public boolean contains(String shardId) {
    return partitionOf(shardId).isPresent();
  }
}
