package io.tidemark.cluster.internal.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.testkit.TestActors;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.Vector$;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

class BrokerShardAllocationStrategyTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String NODE_CONFIG =
      """
      akka.actor.provider = cluster
      akka.fail-mixed-versions = off
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      akka.coordinated-shutdown.run-by-jvm-shutdown-hook = off
      """;

  private ActorSystem system;
  private String address;
  private Map<ActorRef, IndexedSeq<String>> regions;
  private MetadataImage image = MetadataImage.EMPTY;
  private BrokerShardAllocationStrategy allocation;

  @BeforeEach
  void startNode() {
    system =
        ActorSystem.create(
            "node", ConfigFactory.parseString(NODE_CONFIG).withFallback(ConfigFactory.load()));
    address = BrokerShardAllocationStrategy.hostPort(Cluster.get(system).selfAddress());
    ActorRef region = system.actorOf(Props.create(TestActors.EchoActor.class));
    regions = Map.of(region, Vector$.MODULE$.<String>empty());
    allocation = new BrokerShardAllocationStrategy(system, () -> image);
  }

  @AfterEach
  void stopNode() {
    TestKit.shutdownActorSystem(system);
  }

  @Test
  void replicas_are_allocated_to_the_node_on_which_their_broker_is_registered() {
    joinCluster();
    image = withBroker(4, address);

    assertEquals(region(), allocate("4").join());
  }

  @Test
  @Tag("long")
  void replicas_of_an_earlier_broker_incarnation_are_not_allocated() {
    joinCluster();
    image = withBroker(4, address);

    assertEquals(system.deadLetters(), allocate("4", 1).join());
  }

  @Test
  @Tag("long")
  void replicas_of_an_unregistered_broker_are_not_allocated() {
    joinCluster();

    assertNowhere("4");
  }

  @Test
  @Tag("long")
  void replicas_are_not_allocated_to_a_node_without_a_shard_region() {
    joinCluster();
    image = withBroker(4, "127.0.0.1:1");

    assertNowhere("4");
  }

  @Test
  void replicas_are_not_allocated_to_a_node_that_is_not_up() {
    image = withBroker(4, address);

    assertNowhere("4");
  }

  @Test
  void allocating_a_shard_id_that_is_not_a_broker_id_fails_without_throwing() {
    CompletableFuture<ActorRef> allocated = allocate("four");
    CompletionException failure = assertThrows(CompletionException.class, allocated::join);

    assertTrue(failure.getCause() instanceof NumberFormatException);
  }

  @Test
  @Tag("long")
  void rebalancing_never_moves_a_shard() {
    joinCluster();
    ActorRef emptyRegion = system.actorOf(Props.create(TestActors.EchoActor.class));
    IndexedSeq<String> allShards =
        CollectionConverters.asScala(List.of("1:a", "2:b", "3:c", "4:d")).toIndexedSeq();
    regions = Map.of(region(), allShards, emptyRegion, Vector$.MODULE$.<String>empty());

    CompletionStage<Set<String>> moved =
        FutureConverters.asJava(
                allocation.rebalance(
                    scala.collection.immutable.Map.from(CollectionConverters.asScala(regions)),
                    CollectionConverters.asScala(Set.<String>of()).toSet()))
            .thenApply(it -> CollectionConverters.asJava(it));

    assertEquals(Set.of(), moved.toCompletableFuture().join());
  }

  private void joinCluster() {
    Cluster cluster = Cluster.get(system);
    cluster.join(cluster.selfAddress());
    new TestKit(system)
        .awaitAssert(
            TIMEOUT,
            () -> {
              assertEquals(MemberStatus.up(), cluster.selfMember().status());
              return null;
            });
  }

  private ActorRef region() {
    return regions.keySet().iterator().next();
  }

  private CompletableFuture<ActorRef> allocate(String shard) {
    return allocate(shard, Cluster.get(system).selfUniqueAddress().longUid());
  }

  private CompletableFuture<ActorRef> allocate(String broker, long uid) {
    return FutureConverters.asJava(
            allocation.allocateShard(
                region(),
                broker + ":" + Long.toHexString(uid),
                scala.collection.immutable.Map.from(CollectionConverters.asScala(regions))))
        .toCompletableFuture();
  }

  /** The coordinator takes no note of what is no region, and reports no error either. */
  private void assertNowhere(String shard) {
    assertEquals(system.deadLetters(), allocate(shard).join());
  }

  private static MetadataImage withBroker(int id, String address) {
    return MetadataImage.EMPTY.apply(
        0,
        new MetadataRecord.BrokerRegistered(
            id,
            UUID.randomUUID(),
            UUID.randomUUID(),
            address,
            /* livenessPort= */ 1,
            /* rack= */ "",
            /* maxMessageBytes= */ 1 << 20,
            /* kafkaAddress= */ "",
            /* clientPort= */ 0,
            /* version= */ "",
            /* minLevel= */ 0,
            /* maxLevel= */ 0));
  }
}
