package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.pattern.Patterns;
import io.tidemark.client.NewTopic;
import io.tidemark.cluster.PartitionSharding;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether entities by key can start in shards that have had no message, beside a dead node. */
@Tag("long")
class UnusedShardsTest {
  /** Only the test removes the dead member, so a message that waits for that never arrives. */
  private static final String SETTINGS =
      """
      akka.cluster {
        downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
        split-brain-resolver { stable-after = 10 m, down-all-when-unstable = off }
        down-removal-margin = 1 s
      }
      """;

  private static final EntityTypeKey<String> TYPE = EntityTypeKey.create(String.class, "vans & co");
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final TidemarkTestKit kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS);
  private final Map<String, Integer> nodeOfEntity = new ConcurrentHashMap<>();

  @Test
  void the_first_message_for_an_unused_shard_does_not_wait_for_the_removal_of_a_dead_node() {
    try (var _ = kit.start()) {
      List<Integer> byAge = kit.ids().stream().sorted(Comparator.comparingInt(this::age)).toList();
      int coordinator = byAge.get(0);
      int survivor = byAge.get(1);
      int victim = byAge.get(2);
      var assignment =
          List.of(
              List.of(coordinator, survivor, victim),
              List.of(survivor, coordinator, victim),
              List.of(victim, survivor, coordinator));
      await(kit.client().admin().createTopic(NewTopic.assigned("vans", assignment)));
      kit.ids().forEach(this::startType);
      awaitShards(coordinator, "0-of-3");
      awaitShards(survivor, "1-of-3");
      awaitShards(victim, "2-of-3");
      assertThat(nodeOfEntity).isEmpty();

      Address victimAddress = kit.node(victim).address();
      kit.kill(victim);
      String first = greet(survivor, /* partition= */ 0);
      String second = greet(coordinator, /* partition= */ 1);
      eventually(
          () -> assertThat(nodeOfEntity).isEqualTo(Map.of(first, coordinator, second, survivor)));

      Cluster.get(kit.node(coordinator)).down(victimAddress);
      awaitShards(survivor, "1-of-3", "2-of-3");
      assertThat(nodeOfEntity).containsOnlyKeys(first, second);
    }
  }

  private int age(int node) {
    Cluster cluster = Cluster.get(kit.node(node));
    eventually(() -> assertThat(cluster.selfMember().upNumber()).isLessThan(Integer.MAX_VALUE));
    return cluster.selfMember().upNumber();
  }

  private void startType(int node) {
    sharding(node)
        .initByKey(
            Entity.of(
                TYPE,
                entity -> {
                  nodeOfEntity.put(entity.getEntityId(), node);
                  return Behaviors.ignore();
                }));
  }

  /** Sends one message to an entity of the partition, and returns the entity's ID. */
  private String greet(int fromNode, int partition) {
    String key =
        IntStream.range(0, 100)
            .mapToObj(number -> "van-" + number)
            .filter(it -> sharding(fromNode).partitionOf(it) == partition)
            .findFirst()
            .orElseThrow();
    ClusterSharding.get(kit.node(fromNode)).entityRefFor(TYPE, key).tell("hello");
    return key;
  }

  private PartitionSharding sharding(int node) {
    return PartitionSharding.of(kit.node(node), "vans", 3);
  }

  private void awaitShards(int node, String... shardIds) {
    eventually(() -> assertThat(shardsOn(node)).containsExactlyInAnyOrder(shardIds));
  }

  private Set<String> shardsOn(int node) {
    var region = akka.cluster.sharding.ClusterSharding.get(kit.node(node)).shardRegion(TYPE.name());
    Object stats = await(Patterns.ask(region, ShardRegion.getRegionStatsInstance(), TIMEOUT));
    return ((ShardRegion.ShardRegionStats) stats).getStats().keySet();
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(assertion);
  }
}
