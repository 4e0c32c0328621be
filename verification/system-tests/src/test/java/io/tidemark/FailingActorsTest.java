package io.tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ExtendedActorSystem;
import akka.actor.Kill;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.MessageAdaptionFailure;
import akka.persistence.Persistence;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.NodeFailure;
import io.tidemark.entities.JournalQueries;
import io.tidemark.machines.Machines;
import io.tidemark.management.internal.LivenessCheck;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import scala.jdk.javaapi.CollectionConverters;

/** Each long-lived actor of a node fails in turn. The lists have patterns of paths. */
@Tag("long")
class FailingActorsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static volatile ReplicatedMap<String> map;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              id ->
                  """
                  include required(classpath("tidemark-journal.conf"))
                  include required(classpath("tidemark-failover.conf"))
                  """)
          .onStart((id, system) -> useAllModules(system));

  static List<String> restarted() {
    return List.of(
        "tidemark-coordinators",
        "tidemark-standby-.*",
        "tidemark-port",
        "tidemark-join",
        "tidemark-artery-monitor",
        "tidemark-stand-in-coordinators",
        "tidemark-history");
  }

  static List<String> replaced() {
    return List.of(
        "tidemark/controller",
        "tidemark/controller/log",
        "tidemark/controller/\\$.*",
        "tidemark/broker/[0-9a-f-]+",
        "tidemark/broker/[0-9a-f-]+/log");
  }

  static List<String> vital() {
    return List.of(
        "tidemark",
        "tidemark/broker",
        "tidemark-client.*",
        "tidemark-session-.*",
        "tidemark-journal-reads-.*",
        "tidemark-entity-permits",
        "tidemark-reports",
        "tidemark-recovery-permitter",
        "tidemark-supervisor",
        "tidemark.journal.quorum",
        "tidemark.log-journal.*",
        "tidemark.log-snapshot-store",
        "tidemark.entities.journal",
        "tidemark.entities.snapshot-store",
        "tidemark-failover");
  }

  @Test
  void every_actor_of_a_node_is_listed_as_restarted_replaced_or_vital() {
    assertWorks(KIT.node(1));
    String listed =
        String.join(
            "|", Stream.of(restarted(), replaced(), vital()).flatMap(List::stream).toList());
    // The children of plugins, and the delegator of sharding, are Akka's.
    assertEquals(
        List.of(),
        find(KIT.node(1), "(?!(" + listed + "|tidemark\\..*/.*|.*Delegator)$)tidemark.*"));
  }

  @ParameterizedTest
  @MethodSource("restarted")
  void a_restartable_actor_survives_an_exception_and_the_node_keeps_working(String path) {
    ActorSystem<Void> node = KIT.node(1);

    List<ActorRef> actors =
        send(node, path, new MessageAdaptionFailure(new IllegalStateException("a bug")));

    assertWorks(node);
    assertTrue(find(node, path).containsAll(actors));
  }

  @ParameterizedTest
  @MethodSource("replaced")
  void a_killed_controller_or_replica_actor_is_replaced_and_the_node_keeps_working(String path) {
    ActorSystem<Void> node = KIT.node(1);
    assertWorks(node);

    List<ActorRef> old = send(node, path, Kill.getInstance());

    until(() -> find(node, path).stream().filter(it -> !old.contains(it)).count() >= old.size());
    assertWorks(node);
  }

  @ParameterizedTest
  @MethodSource("vital")
  void killing_a_vital_actor_fails_the_node_and_terminates_its_actor_system(String path) {
    ActorSystem<Void> system = KIT.node(1);
    Tidemark node = Tidemark.get(system);
    CompletionStage<Boolean> looksWell =
        node.whenFailed().thenApply(reason -> node.isReady() || isAlive(system));

    send(system, path, Kill.getInstance());

    assertEquals(NodeFailure.Reason.INTERNAL_ERROR, await(node.whenFailed()).reason());
    String reason = await(node.whenFailed()).message();
    await(system.getWhenTerminated());
    until(() -> KIT.node(1) != system);
    assertTrue(reason.matches("Tidemark's actor /system/" + path + ".* has failed: .*"), reason);
    assertFalse(await(looksWell));
  }

  private static void useAllModules(ActorSystem<Void> system) {
    ClusterMonitor.get(system);
    Persistence.get(system).journalFor("", ConfigFactory.empty());
    Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty());
    // The journal's actors start once it has a topic, which its first request creates.
    JournalQueries.get(system).currentPersistenceIds().run(system);
    map =
        ReplicatedMap.of(
            Machines.get(system),
            "map",
            1,
            Serializer.json(String.class),
            Deserializer.json(String.class));
    map.put("key", "first");
  }

  private static void assertWorks(ActorSystem<Void> system) {
    KIT.awaitReady(1);
    await(Tidemark.get(system).client().ensureTopic(NewTopic.of("t" + UUID.randomUUID(), 1, 1)));
    await(map.put("key", "value"));
    assertTrue(isAlive(system));
  }

  private static boolean isAlive(ActorSystem<Void> system) {
    return await(new LivenessCheck(system.classicSystem()).get());
  }

  private static List<ActorRef> send(ActorSystem<Void> node, String path, Object failure) {
    KIT.awaitReady(1);
    until(() -> !find(node, path).isEmpty());
    List<ActorRef> actors = find(node, path);
    actors.forEach(it -> it.tell(failure, ActorRef.noSender()));
    return actors;
  }

  private static List<ActorRef> find(ActorSystem<Void> node, String path) {
    return below(((ExtendedActorSystem) node.classicSystem()).systemGuardian())
        .filter(it -> it.path().toStringWithoutAddress().matches("/system/" + path))
        .toList();
  }

  private static Stream<ActorRef> below(ActorRef parent) {
    return CollectionConverters.asJavaCollection(((ActorRefWithCell) parent).children()).stream()
        .flatMap(child -> Stream.concat(Stream.of(child), below(child)));
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .ignoreExceptions()
        .pollInterval(Duration.ofMillis(20))
        .atMost(TIMEOUT)
        .until(condition);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage
        .toCompletableFuture()
        .copy()
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join();
  }
}
