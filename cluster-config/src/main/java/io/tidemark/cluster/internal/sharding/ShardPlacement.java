package io.tidemark.cluster.internal.sharding;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.producer.Partitioner;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;

/**
 * Decides on which node a partition's shard starts, and when it moves to another node. Nodes are
 * named by the {@code host:port} of their actor systems.
 *
 * <p>A shard belongs on its partition's leader. However, a move stops all of the shard's actors,
 * which costs far more than a network hop. A shard therefore moves only after it has belonged on
 * the same other node for some time.
 *
 * <p>Nodes that were started with different partition counts compute different shards for the same
 * key, and would each start the key's entity. This class calls a shard <em>foreign</em> if its ID
 * was computed with another count than this node's. It has foreign shards stopped, and lets its own
 * shards start only when no foreign shard is left.
 *
 * <p>Invariant: all shards that are allocated at the same time have the same partition count.
 */
public final class ShardPlacement {
  /** How long a shard must have belonged on another node before it moves there. */
  static final long MOVE_DELAY_NANOS = SECONDS.toNanos(10);

  /**
   * The delay for a shard that runs on its partition's preferred leader. After a short pause of
   * that node, the controller returns the leadership to it, by default within 30 seconds.
   */
  static final long PREFERRED_LEADER_DELAY_NANOS = SECONDS.toNanos(60);

  /** The maximum number of simultaneous moves, because the coordinator records them one by one. */
  static final int MAX_MOVES = 20;

  /** A shard has belonged on the target node since the given time, but runs elsewhere. */
  private record PlannedMove(String target, long sinceNanos) {}

  private final ShardIds shardIds;
  private Map<String, PlannedMove> plannedMoves = Map.of();

  /** Whether no foreign shard is allocated. That stays true, because no foreign shard can start. */
  private boolean isFreeOfForeignShards;

  public ShardPlacement(ShardIds shardIds) {
    this.shardIds = shardIds;
  }

  /**
   * Returns whether this node's own shards may start.
   *
   * @param someShards allocated shards. They need not be all, because the coordinator leaves out
   *     those of stopping and crashed nodes when it asks for an allocation
   */
  public boolean mayStartShards(Collection<String> someShards) {
    // By the invariant, one shard with this count proves that the hidden shards have it too. An
    // empty collection proves nothing.
    if (!someShards.isEmpty() && someShards.stream().allMatch(shardIds::contains)) {
      isFreeOfForeignShards = true;
    }
    return isFreeOfForeignShards;
  }

  /**
   * Returns the node on which a partition's shard belongs. If the leader cannot host it, that is
   * the first replica that can, because the controller also elects leaders in the order of the
   * replicas.
   *
   * @param hosts the nodes that can host shards, at least one
   */
  public static String chooseNode(int partition, PartitionNodes nodes, Set<String> hosts) {
    String leader = nodes.leader();
    if (leader != null && hosts.contains(leader)) {
      return leader;
    }
    return nodes.replicas().stream()
        .filter(hosts::contains)
        .findFirst()
        .orElseGet(() -> chooseByHash(partition, hosts));
  }

  /** Chooses by rendezvous hashing, so that a node's restart affects only that node's shards. */
  private static String chooseByHash(int partition, Set<String> hosts) {
    Comparator<String> byHash =
        Comparator.comparingInt(
            host -> Partitioner.murmur2(StandardCharsets.UTF_8.encode(partition + "@" + host)));
    return Collections.max(hosts, byHash.thenComparing(Comparator.naturalOrder()));
  }

  /**
   * Returns the shards that must stop now: the foreign shards, and those whose move is due. Call
   * this method periodically.
   *
   * @param allShards the node of every allocated shard, by shard ID
   * @param hosts the nodes that can host shards
   * @param stoppingShards the shards that are already stopping
   * @param partitions looks up a partition's nodes. A shard without a known leader does not move,
   *     and its delay begins again
   */
  public Set<String> chooseShardsToStop(
      Map<String, String> allShards,
      Set<String> hosts,
      Set<String> stoppingShards,
      IntFunction<PartitionNodes> partitions,
      long nowNanos) {
    isFreeOfForeignShards = allShards.keySet().stream().allMatch(shardIds::contains);
    Map<String, String> runningShards = new TreeMap<>(allShards);
    runningShards.keySet().removeAll(stoppingShards);

    Set<String> shardsToStop = new TreeSet<>();
    Map<String, PlannedMove> stillPlanned = new HashMap<>();
    for (Map.Entry<String, String> running : runningShards.entrySet()) {
      String shard = running.getKey();
      if (!shardIds.contains(shard)) {
        shardsToStop.add(shard);
        continue;
      }
      int partition = shardIds.partitionOf(shard).orElseThrow();
      PartitionNodes nodes = partitions.apply(partition);
      String host = running.getValue();
      String target = nodes.leader() == null ? host : chooseNode(partition, nodes, hosts);
      if (target.equals(host)) {
        continue;
      }
      PlannedMove move = planMove(shard, target, nowNanos);
      long delayNanos =
          nodes.isPreferredLeader(host) ? PREFERRED_LEADER_DELAY_NANOS : MOVE_DELAY_NANOS;
      boolean isDue = nowNanos - move.sinceNanos() >= delayNanos;
      if (isDue && stoppingShards.size() + shardsToStop.size() < MAX_MOVES) {
        shardsToStop.add(shard);
      } else {
        stillPlanned.put(shard, move);
      }
    }
    plannedMoves = stillPlanned;
    return shardsToStop;
  }

  /** Returns the shard's planned move if it has this target, and otherwise a new plan. */
  private PlannedMove planMove(String shard, String target, long nowNanos) {
    PlannedMove planned = plannedMoves.get(shard);
    return planned != null && planned.target().equals(target)
        ? planned
        : new PlannedMove(target, nowNanos);
  }
}
