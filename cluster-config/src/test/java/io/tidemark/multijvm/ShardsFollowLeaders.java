package io.tidemark.multijvm;

import static io.tidemark.multijvm.ConductedCluster.await;
import static io.tidemark.multijvm.ShardedNode.PARTITIONS;
import static io.tidemark.multijvm.ShardedNode.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSelection;
import akka.cluster.sharding.ShardRegion.ClusterShardingStats;
import akka.cluster.sharding.ShardRegion.GetClusterShardingStats;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.pattern.Patterns;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.jvm.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import scala.concurrent.duration.FiniteDuration;

/**
 * The shards of an application's actors follow their partitions' leaders, with the default settings
 * and while records are written. Akka's own statistics say where each shard runs.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShardsFollowLeaders {
  private static final String REGION = "/system/sharding/" + ShardedNode.TYPE.name();
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

  /** Less than the time for which the other JVMs wait at a barrier. */
  private static final Duration STEP_TIMEOUT = Duration.ofSeconds(160);

  private final List<Ledger> ledgers = new ArrayList<>();
  private final List<Ledger.Writer> writers = new ArrayList<>();
  private final List<CompletableFuture<Void>> writes = new ArrayList<>();

  /** The nodes' remoting addresses, in the order of their IDs. */
  private final List<String> addresses = new ArrayList<>();

  private ConductedCluster cluster;
  private int killedNode;
  private int askedNode = 1;

  @BeforeAll
  void start() throws Exception {
    // PartitionSharding demands a downing provider, and the core selects none.
    cluster =
        new ConductedCluster(
            Map.of(
                "akka.cluster.downing-provider-class",
                "akka.cluster.sbr.SplitBrainResolverProvider"));
    addresses.addAll(cluster.addresses());
    if (Integer.getInteger("multinode.index") != 0) {
      ShardedNode.startActors(cluster.system());
    }
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  @Order(1)
  void six_partitions_are_spread_two_to_a_node() throws Exception {
    cluster.conduct(
        "the shards have started",
        () -> {
          cluster.createTopic(TOPIC, PARTITIONS);
          for (int partition = 0; partition < PARTITIONS; partition++) {
            Ledger ledger = new Ledger(cluster, TOPIC, partition);
            ledgers.add(ledger);
            writers.add(ledger.writer("client", cluster.client()));
          }

          awaitShardsOnLeaders(ShardsFollowLeaders::assertTwoOnEachOfThreeNodes);
        });
  }

  @Test
  @Order(2)
  void shards_move_to_the_new_leaders_after_the_shard_coordinators_node_is_killed()
      throws Exception {
    cluster.conduct(
        "the killed node's shards have moved",
        () -> {
          killedNode =
              ConductedCluster.IDS.stream().filter(this::runsCoordinator).findAny().orElseThrow();
          askedNode = ConductedCluster.without(killedNode).get(0);
          writers.forEach(writer -> writes.add(writer.write(100)));

          cluster.exit(killedNode);

          awaitShardsOnLeaders(shards -> assertThat(shards).doesNotContainKey(killedNode));
        });
  }

  @Test
  @Order(3)
  void shards_return_with_the_leaderships_after_the_node_has_restarted() throws Exception {
    cluster.conduct(
        "the shards have returned",
        () -> {
          startNode(killedNode);

          awaitShardsOnLeaders(ShardsFollowLeaders::assertTwoOnEachOfThreeNodes);
        });
  }

  @Test
  @Order(4)
  void a_fourth_node_gets_the_shards_of_the_partitions_that_it_leads() throws Exception {
    cluster.conduct(
        "the fourth node has a shard",
        () -> {
          addresses.add("127.0.0.1:" + FreePorts.find(1).get(0));
          startNode(4);

          awaitShardsOnLeaders(shards -> assertThat(shards).containsOnlyKeys(1, 2, 3, 4));
        });
  }

  @Test
  @Order(5)
  void no_actor_ran_twice_at_once_although_a_second_one_would_have_been_noticed() throws Exception {
    cluster.conduct(
        "the locks are checked",
        () -> {
          assertThat(ShardedNode.duplicateMarker()).doesNotExist();

          eventually(
              () -> {
                ShardedNode.lock(0).close();
                assertThat(Files.readString(ShardedNode.duplicateMarker()))
                    .isEqualTo("partition 0");
              });
        });
  }

  private static void assertTwoOnEachOfThreeNodes(Map<Integer, Set<String>> shards) {
    assertThat(shards.values()).hasSize(3).allMatch(ofOneNode -> ofOneNode.size() == 2);
  }

  /**
   * Writes records until each shard is on its leader and the distribution is as expected. It then
   * waits until the actors have read all acknowledged records.
   */
  private void awaitShardsOnLeaders(Consumer<Map<Integer, Set<String>>> assertDistribution) {
    eventually(
        () -> {
          writers.forEach(writer -> writes.add(writer.write(1)));
          Map<Integer, Set<String>> partitions = partitionsByLeader();
          assertDistribution.accept(partitions);
          assertThat(shardsByNode()).isEqualTo(partitions);
        });
    writes.forEach(ConductedCluster::await);
    for (int partition = 0; partition < PARTITIONS; partition++) {
      awaitAllRecordsRead(partition);
    }
  }

  private Map<Integer, Set<String>> partitionsByLeader() {
    Map<Integer, Set<String>> partitions = new TreeMap<>();
    var descriptions = await(cluster.client().describeTopic(TOPIC)).partitions();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      partitions
          .computeIfAbsent(descriptions.get(partition).leader(), leader -> new TreeSet<>())
          .add(String.valueOf(partition));
    }
    return partitions;
  }

  /** Returns the shards whose actor is running, according to {@code GetClusterShardingStats}. */
  private Map<Integer, Set<String>> shardsByNode() {
    var request = new GetClusterShardingStats(FiniteDuration.create(3, TimeUnit.SECONDS));
    var stats =
        (ClusterShardingStats) await(Patterns.ask(select(askedNode, REGION), request, ASK_TIMEOUT));
    Map<Integer, Set<String>> shards = new TreeMap<>();
    stats
        .getRegions()
        .forEach(
            (address, region) -> {
              assertThat(region.getStats().values()).allMatch(actors -> actors.equals(1));
              shards.put(
                  addresses.indexOf(NodeAddresses.hostPort(address)) + 1,
                  new TreeSet<>(region.getStats().keySet()));
            });
    return shards;
  }

  private void awaitAllRecordsRead(int partition) {
    String values =
        ledgers.get(partition).assertAllStoredOn(List.of()).stream()
            .map(record -> UTF_8.decode(record.value()).toString())
            .collect(joining(","));
    eventually(
        () -> {
          var response =
              Patterns.askWithReplyTo(
                  select(askedNode, REGION),
                  replyTo -> new ShardingEnvelope<>(String.valueOf(partition), replyTo),
                  ASK_TIMEOUT);
          assertThat(await(response)).isEqualTo(values);
        });
  }

  private boolean runsCoordinator(int node) {
    return await(
        select(node, REGION + "Coordinator/singleton")
            .resolveOne(STEP_TIMEOUT)
            .handle((coordinator, notFound) -> notFound == null));
  }

  private ActorSelection select(int node, String path) {
    var system = cluster.system();
    return system
        .classicSystem()
        .actorSelection(
            "%s://%s@%s%s"
                .formatted(
                    system.address().protocol(), system.name(), addresses.get(node - 1), path));
  }

  private void startNode(int node) throws IOException {
    List<String> command = JavaCommand.likeThisJvm();
    for (int voter = 0; voter < ConductedCluster.IDS.size(); voter++) {
      command.add("-Dtidemark.controller.voters." + voter + "=" + addresses.get(voter));
    }
    command.addAll(
        List.of(
            "-Xmx256m",
            "-Dakka.fail-mixed-versions=off",
            "-Dakka.remote.artery.canonical.hostname=127.0.0.1",
            "-Dakka.remote.artery.canonical.port=" + addresses.get(node - 1).split(":", -1)[1],
            "-Dtidemark.auto-start=on",
            "-Dtidemark.broker.id=" + node,
            "-Dtidemark.storage.directory=" + ConductedCluster.directoryOf(node),
            "-D" + ConductedCluster.DIRECTORY + "=" + ConductedCluster.directoryOf(node),
            ShardedNode.class.getName()));
    cluster.restart(node, command);
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(STEP_TIMEOUT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptions()
        .untilAsserted(assertion);
  }
}
