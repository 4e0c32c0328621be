package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystemImpl;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.io.Dns;
import akka.io.SimpleDnsCache;
import akka.io.dns.ARecord;
import akka.io.dns.CachePolicy;
import akka.io.dns.DnsProtocol;
import akka.io.dns.ResourceRecord;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.join.PeerContacts;
import io.tidemark.cluster.internal.node.Node;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.Tuple2;
import scala.collection.immutable.List$;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A node joins a cluster of two through a seed node, which is also the only node with storage. The
 * other member has an outdated DNS answer for the new node's name.
 */
@Tag("long")
@Tag("pods")
class StaleDnsAnswerTest {
  private static final String NEW_NODE_NAME = "localhost";

  @TempDir private Path dir;
  private final List<Integer> ports = FreePorts.find(3);
  private final List<ActorSystem<Void>> systems = new ArrayList<>();
  private ActorSystem<Void> controller;
  private ActorSystem<Void> stalePeer;
  private ActorSystem<Void> newNode;

  @BeforeEach
  void startANodeThatOnePeerCannotReach() {
    controller = start(0, "127.0.0.1");
    stalePeer = start(1, "127.0.0.1");
    await(() -> isReady(controller) && isReady(stalePeer));
    resolveNewNodeTo(stalePeer, List.of());

    newNode = start(2, NEW_NODE_NAME);

    await(() -> PeerContacts.get(newNode).isHeldOutsideOfCluster());
    String stalePeerOnly = "[127.0.0.1:%s]".formatted(ports.get(1));
    await(() -> Node.of(newNode).readiness().reasonNotReady().orElse("").contains(stalePeerOnly));
    assertThat(isReady(newNode)).isFalse();
    assertThat(Cluster.get(controller).state().getMembers()).hasSize(2);
  }

  @AfterEach
  void stopAll() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> await(system.getWhenTerminated().toCompletableFuture()::isDone));
  }

  @Test
  void a_joining_node_becomes_ready_only_after_every_peer_can_resolve_its_host_name() {
    resolveNewNodeTo(stalePeer, List.of(InetAddress.getLoopbackAddress()));

    await(() -> systems.stream().allMatch(StaleDnsAnswerTest::isReady));
  }

  @Test
  void the_new_node_stops_waiting_for_a_peer_that_has_crashed() {
    ((ActorSystemImpl) stalePeer.classicSystem()).abort();

    await(() -> isReady(newNode));
  }

  private ActorSystem<Void> start(int id, String host) {
    Config config =
        ConfigFactory.parseString(
            """
            include required(classpath("tidemark-node.conf"))
            akka.remote.artery.canonical { hostname = "%1$s", port = %2$s }
            akka.cluster.seed-nodes = ["akka://shop@127.0.0.1:%3$s"]
            akka.cluster.jmx.enabled = off
            tidemark.controller.voters = ["127.0.0.1:%3$s"]
            """
                .formatted(host, ports.get(id), ports.get(0)));
    Config storage =
        ConfigFactory.parseMap(
            id == 0
                ? Map.of("tidemark.broker.id", 0, "tidemark.storage.directory", dir.toString())
                : Map.of("tidemark.broker.storage", "off"));
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(), "shop", ConfigFactory.load(storage.withFallback(config)));
    systems.add(system);
    Tidemark.get(system);
    return system;
  }

  /** Puts an answer into the cache of Akka's resolver, which Artery uses. */
  private static void resolveNewNodeTo(ActorSystem<?> system, List<InetAddress> addresses) {
    CachePolicy.Ttl ttl = CachePolicy.Ttl$.MODULE$.fromPositive(Duration.ofHours(1));
    List<ResourceRecord> records = new ArrayList<>();
    addresses.forEach(address -> records.add(new ARecord(NEW_NODE_NAME, ttl, address)));
    var scalaRecords = CollectionConverters.asScala(records).toList();
    ((SimpleDnsCache) Dns.get(system).cache())
        .put(
            new Tuple2<>(NEW_NODE_NAME, DnsProtocol.ipRequestType()),
            new DnsProtocol.Resolved(NEW_NODE_NAME, scalaRecords, List$.MODULE$.empty()),
            ttl);
  }

  private static boolean isReady(ActorSystem<?> system) {
    return Tidemark.get(system).isReady();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(90)).until(condition);
  }
}
