package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.join.JoinGuardMailbox;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Node 1 is the only voter, so that a few nodes suffice for each situation. */
@Tag("long")
@Tag("disaster-recovery")
class OneAkkaClusterTest {
  @TempDir private Path dir;
  private final List<Integer> ports = FreePorts.find(2);
  private final Map<Integer, ActorSystem<Void>> nodes = new HashMap<>();

  /** With a provider, a node's readiness includes its membership, which these tests observe. */
  private String downingProvider = "akka.cluster.sbr.SplitBrainResolverProvider";

  private String downAllWhenUnstable = "on";

  private Tidemark start(int id) {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "akka.remote.artery.canonical",
                    Map.of("hostname", "127.0.0.1", "port", ports.get(id - 1)),
                    // Terminating the actor system then resembles a crash.
                    "akka.coordinated-shutdown.run-by-actor-system-terminate",
                    false,
                    "akka.cluster.downing-provider-class",
                    downingProvider,
                    "akka.cluster.split-brain-resolver.down-all-when-unstable",
                    downAllWhenUnstable,
                    "tidemark.broker",
                    Map.of("id", id, "storage", id == 1),
                    "tidemark.ports",
                    Map.of("client", 0, "data", 0),
                    "tidemark.storage.directory",
                    id == 1 ? dir.toString() : "",
                    "tidemark.controller.voters",
                    List.of("127.0.0.1:" + ports.get(0))))
            .withFallback(ConfigFactory.parseResources("tidemark-node.conf"));
    nodes.put(id, ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config)));
    return Tidemark.get(nodes.get(id));
  }

  private Tidemark startWithJoinCluster(int id) {
    Tidemark node = start(id);
    node.joinCluster(node.system()::terminate);
    return node;
  }

  private Tidemark startWithSeedNode(int id, int seed) {
    Tidemark node = start(id);
    Cluster.get(node.system()).joinSeedNodes(List.of(nodes.get(seed).address()));
    return node;
  }

  private void crash(int id) {
    nodes.get(id).terminate();
    await(nodes.get(id).getWhenTerminated());
  }

  @AfterEach
  void stopAll() {
    nodes.keySet().forEach(this::crash);
  }

  @Test
  void a_node_whose_seed_nodes_form_a_second_cluster_is_never_ready_and_shuts_down() {
    Tidemark first = startWithJoinCluster(1);
    await(first.whenReady());

    Tidemark stray = startWithSeedNode(2, 2);

    await(stray.system().getWhenTerminated());
    assertEquals(
        Optional.of(CoordinatedShutdown.clusterDowningReason()),
        CoordinatedShutdown.get(stray.system()).getShutdownReason());
    assertThrows(CompletionException.class, () -> await(stray.whenReady()));

    await(startWithSeedNode(2, 1).whenReady());
    assertEquals(1, epochAt(first));
  }

  @Test
  void a_node_in_a_second_cluster_serves_topics_and_shuts_down_only_when_it_starts_a_singleton() {
    downingProvider = "";
    Tidemark first = startWithJoinCluster(1);
    Awaitility.await().atMost(Duration.ofSeconds(90)).until(() -> epochAt(first) == 1);
    Tidemark stray = startWithSeedNode(2, 2);
    long strayUid = Cluster.get(stray.system()).selfUniqueAddress().longUid();
    Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .until(() -> recognizedAt(stray).excludes(strayUid));

    await(stray.whenReady());
    await(stray.client().createTopic("orders", 1, 1, Map.of()));
    assertEquals(Optional.empty(), CoordinatedShutdown.get(stray.system()).getShutdownReason());

    ClusterSingleton.get(stray.system()).init(SingletonActor.of(Behaviors.ignore(), "billing"));
    await(stray.system().getWhenTerminated());
  }

  @Test
  void a_node_with_the_resolver_joins_members_without_a_provider_only_if_it_cannot_down_them_all() {
    String resolver = downingProvider;
    downingProvider = "";
    Tidemark first = startWithJoinCluster(1);
    Awaitility.await().atMost(Duration.ofSeconds(90)).until(() -> epochAt(first) == 1);
    downingProvider = resolver;
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    var logger = (Logger) LoggerFactory.getLogger(JoinGuardMailbox.class);
    logger.addAppender(log);

    startWithJoinCluster(2);

    Awaitility.await()
        .atMost(Duration.ofSeconds(90))
        .until(() -> log.list.toString().contains("down-all-when-unstable = off"));
    logger.detachAppender(log);
    assertEquals(1, Cluster.get(first.system()).state().members().size());

    crash(2);
    downAllWhenUnstable = "off";
    await(startWithJoinCluster(2).whenReady());
  }

  @Test
  void restarted_voters_join_the_cluster_that_another_node_has_kept_alive() {
    await(startWithSeedNode(1, 1).whenReady());
    Tidemark survivor = startWithJoinCluster(2);
    await(survivor.whenReady());

    crash(1);
    Tidemark voter = startWithJoinCluster(1);

    await(voter.whenReady());
    assertEquals(1, epochAt(voter));
    assertEquals(2, Cluster.get(voter.system()).state().members().size());
  }

  @Test
  void after_a_crash_of_all_nodes_the_restarted_voter_forms_a_new_cluster_with_the_next_epoch() {
    startWithJoinCluster(1);
    await(startWithJoinCluster(2).whenReady());
    stopAll();

    Tidemark voter = startWithJoinCluster(1);

    await(voter.whenReady());
    assertEquals(2, epochAt(voter));
  }

  private static long epochAt(Tidemark node) {
    return recognizedAt(node).epoch();
  }

  private static RecognizedCluster recognizedAt(Tidemark node) {
    return Node.of(node.system()).broker().image().nodes().recognizedCluster();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }
}
