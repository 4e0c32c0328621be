package io.tidemark.cluster.internal.sharding;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ShardPlacementTest {
  private static final List<String> REPLICAS = List.of("a", "b", "c");
  private static final String SHARD = "0-of-6";

  private final ShardPlacement placement = new ShardPlacement(ShardIds.byKey(6));
  private final Map<String, String> shards = new HashMap<>();
  private final Set<String> hosts = new HashSet<>(List.of("a", "b", "c", "d"));
  private Set<String> stoppingShards = Set.of();
  private long seconds;

  @Test
  void a_shard_starts_on_its_leader() {
    assertThat(ShardPlacement.chooseNode(0, ledBy("c"), hosts)).isEqualTo("c");
  }

  @Test
  void a_shard_whose_leader_cannot_host_it_starts_on_the_first_replica_that_can() {
    assertThat(ShardPlacement.chooseNode(0, ledBy("a"), Set.of("d", "c", "b"))).isEqualTo("b");
  }

  @Test
  void a_shard_without_a_leader_starts_on_the_preferred_leader() {
    assertThat(ShardPlacement.chooseNode(0, ledBy(null), hosts)).isEqualTo("a");
  }

  @Test
  void the_shards_of_an_unknown_topic_are_spread_over_all_hosts() {
    List<String> chosen =
        IntStream.range(0, 400)
            .mapToObj(it -> ShardPlacement.chooseNode(it, PartitionNodes.UNKNOWN, hosts))
            .toList();

    assertThat(hosts)
        .allSatisfy(host -> assertThat(Collections.frequency(chosen, host)).isBetween(70, 130));
  }

  @Test
  void a_shard_moves_when_another_node_has_led_for_ten_seconds() {
    shards.put(SHARD, "b");

    assertThat(stoppedWithin(10, ledBy("a"))).isEmpty();
    assertThat(stoppedWithin(1, ledBy("a"))).containsExactly(SHARD);
  }

  @Test
  void repeated_short_leadership_changes_move_nothing() {
    shards.put(SHARD, "b");

    for (String leader : List.of("a", "b", "a", "c", "a", "b")) {
      assertThat(stoppedWithin(9, ledBy(leader))).isEmpty();
    }
  }

  @Test
  void a_shard_on_the_preferred_leader_waits_a_minute_for_the_leadership_to_return() {
    shards.put(SHARD, "a");

    assertThat(stoppedWithin(60, ledBy("b"))).isEmpty();
    assertThat(stoppedWithin(1, ledBy("b"))).containsExactly(SHARD);
  }

  @Test
  void a_shard_stays_while_its_leader_is_unknown_and_then_waits_the_whole_delay() {
    shards.put(SHARD, "d");

    assertThat(stoppedWithin(9, ledBy("a"))).isEmpty();
    assertThat(stoppedWithin(100, ledBy(null))).isEmpty();
    assertThat(stoppedWithin(100, PartitionNodes.UNKNOWN)).isEmpty();
    assertThat(stoppedWithin(10, ledBy("a"))).isEmpty();
  }

  @Test
  void a_shard_on_a_follower_stays_there_while_the_leader_cannot_host_it() {
    hosts.remove("a");
    shards.put(SHARD, "b");

    assertThat(stoppedWithin(100, ledBy("a"))).isEmpty();
  }

  @Test
  void at_most_twenty_shards_move_at_once_and_the_others_follow_without_a_new_delay() {
    IntStream.range(0, 30).forEach(partition -> shards.put(partition + "-of-6", "d"));

    stoppingShards = stoppedWithin(11, ledBy("a"));
    assertThat(stoppingShards).hasSize(20);
    assertThat(stoppedWithin(1, ledBy("a"))).isEmpty();

    stoppingShards.forEach(shard -> shards.put(shard, "a"));
    stoppingShards = Set.of();
    assertThat(stoppedWithin(1, ledBy("a"))).hasSize(10);
  }

  @Test
  void a_new_coordinator_starts_no_shard_before_it_has_seen_all_allocated_shards() {
    assertThat(placement.mayStartShards(Set.of())).isFalse();

    stoppedWithin(1, PartitionNodes.UNKNOWN);

    assertThat(placement.mayStartShards(Set.of())).isTrue();
  }

  @Test
  void a_new_coordinator_starts_shards_at_once_if_one_with_its_partition_count_is_running() {
    assertThat(placement.mayStartShards(Set.of("5-of-6"))).isTrue();
  }

  @Test
  void shards_with_another_partition_count_are_stopped_before_any_shard_starts() {
    shards.put("0-of-4", "a");

    stoppingShards = stoppedWithin(1, PartitionNodes.UNKNOWN);
    assertThat(stoppingShards).containsExactly("0-of-4");
    assertThat(stoppedWithin(100, PartitionNodes.UNKNOWN)).isEmpty();
    assertThat(placement.mayStartShards(Set.of("0-of-4"))).isFalse();
    assertThat(placement.mayStartShards(Set.of())).as("while its node is stopping").isFalse();

    shards.clear();
    stoppedWithin(1, PartitionNodes.UNKNOWN);
    assertThat(placement.mayStartShards(Set.of())).isTrue();
  }

  @Test
  void each_partition_has_exactly_one_shard_id() {
    assertThat(ShardIds.byKey(6).partitionOf("3-of-6")).hasValue(3);
    assertThat(List.of("3", "03-of-6", "3-of-16", "3-of-60", "-of-6"))
        .noneMatch(ShardIds.byKey(6)::contains);
    assertThat(List.of("", "03", "+3", "-1", "three", "3-of-6", "99999999999"))
        .noneMatch(ShardIds.PER_PARTITION::contains);
  }

  @Test
  void a_rolling_restart_moves_a_shard_at_most_twice_and_leaves_it_where_it_was() {
    long seed = Seeds.fromProperty("tidemark.placement.seed");
    System.out.println("tidemark.placement.seed=" + seed);
    Random random = new Random(seed);

    for (int round = 0; round < 200; round++) {
      RollingRestart restart = new RollingRestart(random);
      String firstHost = restart.host;

      restart.run();

      assertThat(restart.moves).as("the moves with the seed %s", seed).isBetween(1, 2);
      assertThat(restart.host).as("the last host with the seed %s", seed).isEqualTo(firstHost);
    }
  }

  private static PartitionNodes ledBy(@Nullable String leader) {
    return new PartitionNodes(leader, REPLICAS);
  }

  /** Asks once a second, as the coordinator does, and returns all shards that were to stop. */
  private Set<String> stoppedWithin(int duration, PartitionNodes nodes) {
    Set<String> stopped = new HashSet<>();
    for (int i = 0; i < duration; i++) {
      stopped.addAll(
          placement.chooseShardsToStop(
              shards, hosts, stoppingShards, partition -> nodes, SECONDS.toNanos(seconds++)));
    }
    return stopped;
  }

  /**
   * One shard in a cluster of three to six nodes, of which at least two have the shard's role. The
   * nodes restart in a random order and at a random pace. As with the real controller, a stopping
   * leader hands over to the first other replica, and leaderships return every 30 seconds.
   */
  private static final class RollingRestart {
    private final ShardPlacement placement = new ShardPlacement(ShardIds.PER_PARTITION);
    private final Random random;
    private final List<String> nodes = new ArrayList<>();
    private final List<String> replicas;
    private final Set<String> withRole;
    private String stoppedNode = "";
    private String leader;
    private String host;
    private long seconds;
    private int moves;

    RollingRestart(Random random) {
      this.random = random;
      IntStream.range(0, random.nextInt(3, 7)).forEach(id -> nodes.add("node-" + id));
      replicas = shuffledNodes().subList(0, 3);
      withRole = Set.copyOf(shuffledNodes().subList(0, random.nextInt(2, nodes.size() + 1)));
      leader = replicas.get(0);
      host = chooseNode();
    }

    void run() {
      for (String node : shuffledNodes()) {
        stoppedNode = node;
        if (leader.equals(node)) {
          electFirstRunningReplica();
        }
        if (host.equals(node)) {
          move();
        }
        pass(random.nextInt(1, 100));
        stoppedNode = "";
        pass(random.nextInt(0, 100));
      }
      pass(100);
    }

    private void pass(int duration) {
      for (int i = 0; i < duration; i++) {
        if (++seconds % 30 == 0) {
          electFirstRunningReplica();
        }
        Set<String> stopped =
            placement.chooseShardsToStop(
                Map.of("0", host),
                hosts(),
                Set.of(),
                partition -> new PartitionNodes(leader, replicas),
                SECONDS.toNanos(seconds));
        stopped.forEach(shard -> move());
      }
    }

    private void electFirstRunningReplica() {
      leader = replicas.get(replicas.get(0).equals(stoppedNode) ? 1 : 0);
    }

    private void move() {
      moves++;
      host = chooseNode();
    }

    private String chooseNode() {
      return ShardPlacement.chooseNode(0, new PartitionNodes(leader, replicas), hosts());
    }

    private Set<String> hosts() {
      Set<String> running = new HashSet<>(withRole);
      running.remove(stoppedNode);
      return running;
    }

    private List<String> shuffledNodes() {
      List<String> shuffled = new ArrayList<>(nodes);
      Collections.shuffle(shuffled, random);
      return shuffled;
    }
  }
}
