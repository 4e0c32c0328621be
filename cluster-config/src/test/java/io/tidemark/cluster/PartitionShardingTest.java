package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.ShardCoordinator.ShardAllocationStrategy;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.HashCodeMessageExtractor;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.RunningActors.Location;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.sharding.actor.PartitionShardType;
import io.tidemark.cluster.internal.sharding.actor.ShardedTopic;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import scala.collection.immutable.IndexedSeq;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/** Runs sharded actors on three nodes, of which the nodes 2 and 3 have the role "worker". */
@Tag("long")
@Tag("partition-sharding")
class PartitionShardingTest {
  private static final List<String> KEYS = List.of("anna", "ben", "chloé", "dan", "eve", "finn");
  private static final List<ActorSystem<Void>> NODES = new ArrayList<>();

  private static List<Integer> ports;
  private static TidemarkClient client;

  @RegisterExtension private final ShardingLog log = new ShardingLog();

  @BeforeAll
  static void startNodes(@TempDir Path directory) throws Exception {
    ports = FreePorts.find(3);
    for (int id = 1; id <= 3; id++) {
      Config config =
          ConfigFactory.parseString(
                  """
                  include classpath("tidemark-node.conf")
                  include classpath("tidemark-logging.conf")
                  akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
                  akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
                  akka.cluster.roles += %s
                  # Akka's durable store for remembered entities needs options for the JVM.
                  akka.cluster.sharding.distributed-data.durable.keys = []
                  tidemark.broker.id = %s
                  """
                      .formatted(portOf(id), id == 1 ? "gateway" : "worker", id))
              .withFallback(
                  ConfigFactory.parseMap(
                      Map.of(
                          "tidemark.controller.voters",
                          ports.stream().map(port -> "127.0.0.1:" + port).toList(),
                          "tidemark.storage.directory",
                          directory.resolve("node-" + id).toString())));
      ActorSystem<Void> system =
          ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
      NODES.add(system);
      Tidemark.get(system).joinCluster(system::terminate);
    }
    NODES.forEach(system -> await(Tidemark.get(system).whenReady()));
    client = Tidemark.get(NODES.get(0)).client();
  }

  @AfterAll
  static void stopNodes() {
    NODES.forEach(ActorSystem::terminate);
    NODES.forEach(system -> await(system.getWhenTerminated()));
  }

  @Test
  void each_partition_has_an_actor_on_its_leader_which_is_started_again_after_a_failure() {
    createTopic("orders", 3, 1, 2);
    var actors = new RunningActors("totals");

    onEachNode("orders", 3, it -> it.initPerPartition(actors.type, actors::createForPartition));
    Map<String, Location> expected =
        Map.of("orders-0", on(3, "0"), "orders-1", on(1, "1"), "orders-2", on(2, "2"));
    eventually(() -> assertThat(actors.running()).isEqualTo(expected));

    int starts = actors.starts().get("orders-0");
    PartitionSharding.of(NODES.get(0), "orders", 3)
        .entityRefFor(actors.type, 0)
        .tell(RunningActors.FAIL);
    eventually(() -> assertThat(actors.starts()).containsEntry("orders-0", starts + 1));
    assertThat(actors.running()).isEqualTo(expected);
  }

  @Test
  void an_actor_that_keeps_failing_starts_with_a_growing_delay_and_the_log_names_its_partition() {
    createTopic("refunds", 1);
    var type = EntityTypeKey.create(String.class, "refunds");
    List<Long> startNanos = new CopyOnWriteArrayList<>();
    AtomicBoolean isFailing = new AtomicBoolean(true);

    onEachNode(
        "refunds",
        1,
        it ->
            it.initPerPartition(
                type,
                partition -> {
                  startNanos.add(System.nanoTime());
                  if (isFailing.get()) {
                    throw new IllegalStateException("This failure is part of the test");
                  }
                  return Behaviors.ignore();
                }));
    eventually(
        () -> {
          // Not even a message may start the actor early.
          PartitionSharding.of(NODES.get(0), "refunds", 1).entityRefFor(type, 0).tell("hello");
          assertThat(log.lines())
              .contains(
                  "The actor 'refunds' of the partition refunds-0 has failed, and starts again in 4 s");
        });
    isFailing.set(false);

    eventually(() -> assertThat(startNanos).hasSizeGreaterThan(3));
    assertThat(Duration.ofNanos(startNanos.get(3) - startNanos.get(0)))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(7));
  }

  @Test
  void actors_run_although_only_the_youngest_node_has_started_their_type() {
    createTopic("returns", 1, 2, 3);
    var actors = new RunningActors("returns");
    ActorSystem<Void> youngest =
        Collections.max(NODES, Comparator.comparing(it -> Cluster.get(it).selfMember().upNumber()));

    PartitionSharding.of(youngest, "returns", 3)
        .initPerPartition(actors.type, actors::createForPartition);
    eventually(() -> assertThat(actors.running()).hasSize(3));

    onEachNode("returns", 3, it -> it.initPerPartition(actors.type, actors::createForPartition));
    Map<String, Location> expected =
        Map.of("returns-0", on(1, "0"), "returns-1", on(2, "1"), "returns-2", on(3, "2"));
    eventually(() -> assertThat(actors.running()).isEqualTo(expected));
  }

  @Test
  void a_member_without_a_node_refuses_to_compute_the_partition_of_a_key() {
    ActorSystem<Void> frontEnd = ActorSystem.create(Behaviors.empty(), "shop");
    try {
      assertThatThrownBy(() -> PartitionSharding.of(frontEnd, "orders", 3).partitionOf("anna"))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("Run a Tidemark node on it");
    } finally {
      frontEnd.terminate();
    }
  }

  @Test
  void actors_start_before_their_topic_exists_and_survive_added_partitions_and_a_new_topic() {
    var actors = new RunningActors("audits");

    onEachNode("visits", 2, it -> it.initPerPartition(actors.type, actors::createForPartition));
    eventually(() -> assertThat(actors.running()).containsOnlyKeys("visits-0", "visits-1"));

    createTopic("visits", 1, 2);
    await(client.admin().createPartitions("visits", 3, List.of(replicasLedBy(3))));
    eventually(() -> assertThat(actors.running()).containsEntry("visits-2", on(3, "2")));

    await(client.admin().deleteTopic("visits"));
    createTopic("visits", 2, 2, 3, 1);
    Map<String, Location> expected =
        Map.of(
            "visits-0", on(2, "0"),
            "visits-1", on(2, "1"),
            "visits-2", on(3, "2"),
            "visits-3", on(1, "3"));
    eventually(() -> assertThat(actors.running()).isEqualTo(expected));
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void an_entity_runs_where_the_producer_sends_its_key_and_stays_unique_if_partitions_are_added() {
    createTopic("carts", 1, 2, 3);
    var actors = new RunningActors("cart");
    onEachNode("carts", 3, it -> it.initByKey(actors.entity()));
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    PartitionSharding sharding = PartitionSharding.of(NODES.get(0), "carts", 3);
    Map<String, Location> expected = new TreeMap<>();
    for (String key : KEYS) {
      int partition = await(producer.send(new ProducerRecord<>("carts", key, "tea"))).partition();
      assertThat(sharding.partitionOf(key)).isEqualTo(partition);
      expected.put(key, on(partition + 1, partition + "-of-3"));
    }
    eventually(() -> assertThat(greetFromEachNode(actors)).isEqualTo(expected));

    await(client.admin().createPartitions("carts", 5, List.of()));
    eventually(
        () ->
            assertThat(log.lines())
                .singleElement()
                .asString()
                .startsWith(
                    "The topic 'carts' has 5 partitions, but PartitionSharding was given 3"));
    eventually(
        () ->
            assertThat(NODES)
                .anyMatch(
                    node ->
                        BackgroundFailures.get(node)
                            .current()
                            .toString()
                            .contains("PartitionSharding was given 3")));

    // The failures make each entity start again, now that the topic has more partitions.
    NODES.forEach(node -> KEYS.forEach(key -> tell(node, actors, key, RunningActors.FAIL)));
    eventually(
        () -> {
          greetFromEachNode(actors);
          assertThat(actors.starts().values()).allMatch(starts -> starts > 1);
        });
    eventually(() -> assertThat(greetFromEachNode(actors)).isEqualTo(expected));
  }

  @Test
  void actors_with_a_role_run_on_a_follower_if_the_leader_lacks_the_role() {
    createTopic("jobs", 1, 3);
    var actors = new RunningActors("workers");

    onEachNode(
        "jobs",
        2,
        it ->
            it.initPerPartition(
                actors.type, actors::createForPartition, entity -> entity.withRole("worker")));

    eventually(
        () ->
            assertThat(actors.running())
                .isEqualTo(Map.of("jobs-0", on(2, "0"), "jobs-1", on(3, "1"))));
  }

  @Test
  void a_type_is_declared_with_the_role_of_its_entity_so_a_second_start_with_another_role_fails() {
    createTopic("invoices", 2);
    var actors = new RunningActors("invoice");
    onEachNode("invoices", 1, it -> it.initByKey(actors.entity().withRole("worker")));

    assertThatThrownBy(() -> onEachNode("invoices", 1, it -> it.initByKey(actors.entity())))
        .hasMessageContaining("has already started it with another");
  }

  @Test
  void idle_entities_are_passivated_but_the_actor_of_a_partition_is_not() {
    createTopic("sessions", 2);
    var consumers = new RunningActors("session-consumers");
    var entities = new RunningActors("session");
    // The timeout is shorter than the interval at which the actors of partitions are kept alive.
    ClusterShardingSettings settings =
        ClusterShardingSettings.fromConfig(
            ConfigFactory.parseString(
                    "passivation.default-idle-strategy.idle-entity.timeout = 200 ms")
                .withFallback(NODES.get(0).settings().config().getConfig("akka.cluster.sharding")));
    onEachNode(
        "sessions",
        1,
        it -> {
          it.initByKey(entities.entity().withSettings(settings));
          it.initPerPartition(
              consumers.type,
              consumers::createForPartition,
              entity -> entity.withSettings(settings));
        });
    eventually(() -> assertThat(consumers.running()).containsEntry("sessions-0", on(2, "0")));
    Map<String, Integer> consumerStarts = consumers.starts();

    for (String key : KEYS) {
      tell(NODES.get(0), entities, key, "hello");
      eventually(() -> assertThat(entities.starts()).containsKey(key));
      eventually(() -> assertThat(entities.running()).isEmpty());
    }

    assertThat(consumers.starts()).isEqualTo(consumerStarts);
    assertThat(consumers.running()).hasSize(1);
  }

  @Test
  void remembered_entities_follow_a_reassigned_partition_without_a_message() {
    createTopic("alarms", 2);
    var actors = new RunningActors("alarm");
    ClusterShardingSettings settings =
        ClusterShardingSettings.create(NODES.get(0)).withRememberEntities(true);
    onEachNode(
        "alarms", 1, it -> it.initByKey(actors.entity().withRole("worker").withSettings(settings)));
    tell(NODES.get(0), actors, "anna", "hello");
    eventually(() -> assertThat(actors.running()).containsEntry("anna", on(2, "0-of-1")));

    await(client.admin().reassignPartition("alarms", 0, List.of(3, 1)));

    eventually(() -> assertThat(actors.running()).containsEntry("anna", on(3, "0-of-1")));
  }

  @Test
  void no_shard_moves_while_the_region_of_a_crashed_node_could_hold_up_its_handoff() {
    createTopic("payments", 2);
    var healthy = Map.of(regionAt(portOf(1)), shards("0"), regionAt(portOf(2)), shards());
    var withCrashedNode = new HashMap<>(healthy);
    withCrashedNode.put(regionAt(1), shards());
    ShardAllocationStrategy waiting = strategyFor("payments");
    ShardAllocationStrategy moving = strategyFor("payments");
    Set<String> movedDespiteCrash = new HashSet<>();

    eventually(
        () -> {
          movedDespiteCrash.addAll(rebalance(waiting, withCrashedNode));
          assertThat(rebalance(moving, healthy)).containsExactly("0");
        });

    movedDespiteCrash.addAll(rebalance(waiting, withCrashedNode));
    assertThat(movedDespiteCrash).isEmpty();
  }

  /** Akka asks only once for the shard of remembered entities, so that request must not be lost. */
  @Test
  void a_new_coordinators_first_allocation_completes_when_it_has_seen_all_shards() {
    ActorRef region = regionAt(portOf(1));
    var regions = Map.of(region, shards());
    ShardAllocationStrategy strategy = strategyFor("unknown");

    var allocation = strategy.allocateShard(region, "0", toScala(regions));
    assertThat(allocation.isCompleted()).isFalse();
    rebalance(strategy, regions);

    assertThat(await(FutureConverters.asJava(allocation))).isEqualTo(region);
  }

  @Test
  void invalid_arguments_are_rejected_with_their_values() {
    ActorSystem<Void> node = NODES.get(0);
    var actors = new RunningActors("invalid");
    var withExtractor =
        actors.entity().withMessageExtractor(new HashCodeMessageExtractor<String>(5));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> PartitionSharding.of(node, "my orders", 1))
        .withMessageContaining("'my orders'");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PartitionSharding.of(node, "orders", 0))
        .withMessageContaining("but 0 were given");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PartitionSharding.of(node, "orders", 1).entityRefFor(actors.type, -1))
        .withMessageContaining("no partition -1");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PartitionSharding.of(node, "orders", 1).initByKey(withExtractor))
        .withMessageContaining("'invalid' has its own message extractor");
  }

  private static ShardAllocationStrategy strategyFor(String topic) {
    return PartitionShardType.perPartition(new ShardedTopic(NODES.get(0), topic, 1))
        .allocationStrategy(topic);
  }

  private static ActorRef regionAt(int port) {
    var system = (ExtendedActorSystem) NODES.get(0).classicSystem();
    return system
        .provider()
        .resolveActorRef(
            "%s://shop@127.0.0.1:%s/system".formatted(NODES.get(0).address().protocol(), port));
  }

  private static IndexedSeq<String> shards(String... shardIds) {
    return CollectionConverters.asScala(List.of(shardIds)).toIndexedSeq();
  }

  private static Set<String> rebalance(
      ShardAllocationStrategy strategy, Map<ActorRef, IndexedSeq<String>> regions) {
    var shardsToStop = strategy.rebalance(toScala(regions), shards().toSet());
    return CollectionConverters.asJava(await(FutureConverters.asJava(shardsToStop)));
  }

  private static <K, V> scala.collection.immutable.Map<K, V> toScala(Map<K, V> map) {
    return scala.collection.immutable.Map.from(CollectionConverters.asScala(map));
  }

  private static void createTopic(String topic, Integer... leaders) {
    List<List<Integer>> assignment =
        Arrays.stream(leaders).map(PartitionShardingTest::replicasLedBy).toList();
    await(client.admin().createTopic(NewTopic.assigned(topic, assignment)));
  }

  /** Returns all three nodes, with the leader first and the others in ascending order. */
  private static List<Integer> replicasLedBy(int leader) {
    return Stream.of(leader, 1, 2, 3).distinct().toList();
  }

  private static void onEachNode(String topic, int partitions, Consumer<PartitionSharding> init) {
    NODES.forEach(node -> init.accept(PartitionSharding.of(node, topic, partitions)));
  }

  /** Sends a message to each key's entity from each node, and returns the running entities. */
  private static Map<String, Location> greetFromEachNode(RunningActors actors) {
    NODES.forEach(node -> KEYS.forEach(key -> tell(node, actors, key, "hello")));
    return actors.running();
  }

  private static void tell(ActorSystem<?> from, RunningActors actors, String key, String message) {
    ClusterSharding.get(from).entityRefFor(actors.type, key).tell(message);
  }

  private static Location on(int node, String shard) {
    return new Location(portOf(node), shard);
  }

  private static int portOf(int node) {
    return ports.get(node - 1);
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofSeconds(90)).untilAsserted(assertion);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
