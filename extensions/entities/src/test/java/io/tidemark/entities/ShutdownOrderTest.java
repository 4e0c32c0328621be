package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.Done;
import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.FSM;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.FencedLock;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Entities and singletons use a producer, a map, locks and a query when they receive their stop
 * message. The nodes do not include {@code tidemark-journal.conf}, because the order of the
 * shutdown must not depend on it.
 */
@Tag("long")
@Tag("fast-failover")
class ShutdownOrderTest {
  /** On a busy host, the last work of the entities can take longer than Akka's usual timeouts. */
  private static final String SETTINGS =
      """
      akka.coordinated-shutdown.phases {
        service-unbind.timeout = 60 s
        before-cluster-shutdown.timeout = 60 s
        cluster-sharding-shutdown-region.timeout = 60 s
        cluster-exiting.timeout = 30 s
      }
      """;

  /**
   * Keeps a dead node in the Akka cluster for the whole test. Akka's phases then run until they
   * time out, so they are short again.
   */
  private static final String DEAD_NODE_STAYS_A_MEMBER =
      """
      akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
      akka.cluster.split-brain-resolver { stable-after = 10 minutes, down-all-when-unstable = off }
      akka.coordinated-shutdown.phases {
        before-cluster-shutdown.timeout = 20 s
        cluster-sharding-shutdown-region.timeout = 4 s
        cluster-exiting.timeout = 4 s
      }
      """;

  private static final EntityTypeKey<String> KEY = EntityTypeKey.create(String.class, "Worker");
  private static final Duration TIME_TO_LIVE = Duration.ofMinutes(10);

  /** The outcome of the last work of each running entity and singleton, by node and name. */
  private final Map<String, CompletableFuture<Done>> lastWork = new ConcurrentHashMap<>();

  /** The entities and singletons that have received their stop message, by node and name. */
  private final Set<String> toldToStop = ConcurrentHashMap.newKeySet();

  private final Map<Integer, Application> applications = new ConcurrentHashMap<>();
  private volatile boolean singletonsStopAtOnce;
  private volatile boolean entitiesNeverStop;
  private TidemarkTestKit kit;

  private final class Application {
    private final int nodeId;
    private final ActorSystem<Void> node;
    private final Producer<String, String> producer;
    private final ReplicatedMap<String> map;
    private final Locks locks;
    private FencedLock held;

    /** The last work begins only when this stage has completed. */
    private volatile CompletionStage<?> mayWork = CompletableFuture.completedFuture(Done.done());

    Application(int nodeId) {
      this.nodeId = nodeId;
      this.node = kit.node(nodeId);
      this.producer =
          Producer.create(
              ProducerSettings.create(
                  Tidemark.get(node).client(), Serializer.string(), Serializer.string()));
      this.map = ReplicatedMap.of(Machines.get(node), "farewells", String.class);
      this.locks = Locks.get(node);
      ReplicatedJournal.get(node);
    }

    void start() {
      held = locks.acquire("held-by-" + nodeId, TIME_TO_LIVE);
      result(held.granted());
      result(useEverything("first-" + nodeId));
      ClusterSharding.get(node)
          .init(Entity.of(KEY, entity -> worker(entity.getEntityId())).withStopMessage("stop"));
      ClusterSingleton.get(node)
          .init(SingletonActor.of(worker("singleton"), "worker").withStopMessage("stop"));
    }

    private Behavior<String> worker(String name) {
      return Behaviors.setup(
          context -> {
            CompletableFuture<Done> outcome = new CompletableFuture<>();
            lastWork.putIfAbsent(nodeId + "/" + name, outcome);
            return Behaviors.receive(String.class)
                .onMessageEquals(
                    "stop",
                    () -> {
                      toldToStop.add(nodeId + "/" + name);
                      if (singletonsStopAtOnce && name.equals("singleton")) {
                        return Behaviors.stopped();
                      }
                      if (entitiesNeverStop && !name.equals("singleton")) {
                        return Behaviors.same();
                      }
                      context.pipeToSelf(
                          mayWork
                              .thenCompose(ready -> useEverything(name))
                              .thenApply(outcome::complete)
                              .exceptionally(outcome::completeExceptionally),
                          (done, failure) -> "finished");
                      return Behaviors.same();
                    })
                .onMessageEquals("finished", Behaviors::stopped)
                .onMessageEquals("start", Behaviors::same)
                .build();
          });
    }

    private CompletionStage<Done> useEverything(String name) {
      FencedLock lock = locks.acquire(name, TIME_TO_LIVE);
      return producer
          .send(new ProducerRecord<>("farewells", name, "goodbye"))
          .thenCompose(sent -> map.put(name, "goodbye"))
          .thenCompose(stored -> lock.granted())
          .thenCompose(token -> lock.release())
          .thenCompose(
              released ->
                  JournalQueries.get(node).currentEventsByTag("any", Offset.noOffset()).run(node))
          .thenApply(
              read -> {
                assertThat(held.isHeld()).as("the lock of node " + nodeId).isTrue();
                return read;
              });
    }
  }

  private void start(TidemarkTestKit nodes, int count) {
    kit = nodes.withSettings(SETTINGS).start();
    kit.createTopic("farewells", 3);
    IntStream.rangeClosed(1, count).forEach(id -> applications.put(id, new Application(id)));
    applications.values().forEach(Application::start);
    awaitRunning("./singleton");
    // Wait for each entity. If a shard region still buffered a message when all nodes stop, Akka
    // would look for another node for it until the phase times out.
    for (int entity = 0; !hasEntitiesOnAllNodes(); entity++) {
      assertThat(entity).as("the entities that it takes to use all nodes").isLessThan(1_000);
      ClusterSharding.get(kit.node(1)).entityRefFor(KEY, "entity-" + entity).tell("start");
      awaitRunning("./entity-" + entity);
    }
  }

  private boolean hasEntitiesOnAllNodes() {
    return applications.keySet().stream().allMatch(it -> isRunning(it + "/entity-.*"));
  }

  private void awaitRunning(String pattern) {
    await().atMost(Duration.ofSeconds(60)).until(() -> isRunning(pattern));
  }

  private boolean isRunning(String pattern) {
    return lastWork.keySet().stream().anyMatch(name -> name.matches(pattern));
  }

  @AfterEach
  void close() {
    kit.close();
  }

  private CompletableFuture<Void> lastWorkOf(String pattern) {
    return CompletableFuture.allOf(
        lastWork.keySet().stream()
            .filter(name -> name.matches(pattern))
            .map(lastWork::get)
            .toArray(CompletableFuture<?>[]::new));
  }

  private int nodeOfSingleton() {
    String name =
        lastWork.keySet().stream().filter(it -> it.endsWith("/singleton")).findAny().orElseThrow();
    return Integer.parseInt(name.substring(0, 1));
  }

  @Test
  void
      a_stopping_single_node_serves_requests_until_its_entities_have_stopped_and_then_releases_its_locks() {
    start(TidemarkTestKit.singleNode(), 1);
    // The shard region buffers the messages that arrive while it stops, and no node will take them.
    ActorSystem<Void> node = kit.node(1);
    EntityRef<String> entity = ClusterSharding.get(node).entityRefFor(KEY, "entity-0");
    Source.tick(Duration.ZERO, Duration.ofMillis(10), "start").runForeach(entity::tell, node);

    kit.stop(1);

    assertThat(lastWorkOf(".*")).isCompleted();
    kit.restart(1);
    assertThat(result(Locks.get(kit.node(1)).holder("held-by-1"))).isEmpty();
  }

  @Test
  void a_single_node_that_leaves_the_cluster_serves_requests_until_its_entities_have_stopped() {
    start(TidemarkTestKit.singleNode(), 1);
    ActorSystem<Void> node = kit.node(1);

    Cluster.get(node).leave(node.address());

    result(lastWorkOf(".*"));
    result(node.getWhenTerminated());
  }

  @Test
  void a_singleton_can_use_tidemark_while_it_stops_although_an_entity_never_stops() {
    // The shard region gives up on the entity only after the replicas have stopped.
    String settings =
        """
        akka.coordinated-shutdown.phases {
          before-cluster-shutdown.timeout = 12 s
          cluster-sharding-shutdown-region.timeout = 15 s
        }
        """;
    start(TidemarkTestKit.singleNode().withSettings(id -> settings), 1);
    entitiesNeverStop = true;

    kit.stop(1);

    assertThat(lastWorkOf("1/singleton")).isCompleted();
  }

  @Test
  void nodes_that_stop_shortly_after_another_node_wait_for_the_singleton_of_that_node() {
    start(TidemarkTestKit.threeNodes(), 3);
    int first = nodeOfSingleton();
    Application application = applications.get(first);
    CompletableFuture<Done> hasHandedOver = new CompletableFuture<>();
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(application.node);
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
        "await-other-entities",
        () -> {
          hasHandedOver.complete(Done.done());
          return lastWorkOf("./entity-.*").thenApply(stopped -> Done.done());
        });
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterLeave(),
        "slow-down-singleton",
        () -> {
          application.mayWork =
              new CompletableFuture<Done>().completeOnTimeout(Done.done(), 2, TimeUnit.SECONDS);
          return hasHandedOver;
        });

    List<CompletableFuture<Void>> stops = new ArrayList<>(List.of(stopInBackground(first)));
    result(hasHandedOver);
    stops.add(stopInBackground(first % 3 + 1));
    stops.add(stopInBackground((first + 1) % 3 + 1));
    stops.forEach(CompletableFuture::join);

    assertThat(lastWorkOf(first + "/.*")).isCompleted();
  }

  private CompletableFuture<Void> stopInBackground(int nodeId) {
    return CompletableFuture.runAsync(() -> kit.stop(nodeId), work -> new Thread(work).start());
  }

  @Test
  void stopping_entities_can_still_use_tidemark_when_two_of_three_nodes_shut_down_in_turn() {
    start(TidemarkTestKit.threeNodes(), 3);
    int first = nodeOfSingleton();
    int second = first % 3 + 1;

    kit.stop(first);

    assertThat(lastWorkOf(first + "/.*")).isCompleted();
    assertThat(result(Locks.get(kit.node(second)).holder("held-by-" + first))).isEmpty();

    // The next singleton cannot work once the majority has gone, so let it stop at once.
    singletonsStopAtOnce = true;
    kit.stop(second);

    assertThat(lastWorkOf(second + "/entity-.*")).isCompleted();
  }

  @Test
  void nodes_that_shut_down_simultaneously_wait_for_the_entities_of_the_slowest_node() {
    start(TidemarkTestKit.threeNodes(), 3);
    int slowest = nodeOfSingleton();
    applications.get(slowest).mayWork = lastWorkOf("[^" + slowest + "]/.*");

    stopAllNodesTogether();

    assertThat(lastWorkOf(".*")).isCompleted();
  }

  @Test
  void a_singleton_does_not_start_again_on_a_node_that_has_closed_its_producers() {
    // Akka hands the singleton over after the removal margin, which equals stable-after.
    String settings =
        "akka.cluster.split-brain-resolver { stable-after = 2 s, down-all-when-unstable = off }";
    start(TidemarkTestKit.threeNodes().withSettings(id -> settings), 3);
    int first = nodeOfSingleton();
    CompletableFuture<Done> hasSuccessor = new CompletableFuture<>();
    for (Application application : applications.values()) {
      if (application.nodeId != first) {
        whenSingletonManagerIsOldest(application.node).thenAccept(hasSuccessor::complete);
        CoordinatedShutdown.get(application.node)
            .addTask(
                CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
                "await-successor",
                () -> hasSuccessor);
      }
    }

    stopAllNodesTogether();

    assertThat(hasSuccessor).isCompleted();
    assertThat(lastWork.keySet())
        .filteredOn(it -> it.endsWith("/singleton"))
        .containsExactly(first + "/singleton");
  }

  private static CompletionStage<Done> whenSingletonManagerIsOldest(ActorSystem<Void> node) {
    CompletableFuture<Done> isOldest = new CompletableFuture<>();
    ActorRef<Object> listener =
        node.systemActorOf(
            Behaviors.receiveMessage(
                message -> {
                  if (message instanceof FSM.Transition<?> transition
                      && transition.to().toString().equals("Oldest")) {
                    isOldest.complete(Done.done());
                  }
                  return Behaviors.same();
                }),
            "singleton-listener",
            Props.empty());
    node.classicSystem()
        .actorSelection("/system/singletonManagerworker")
        .tell(
            new FSM.SubscribeTransitionCallBack(Adapter.toClassic(listener)),
            akka.actor.ActorRef.noSender());
    return isOldest;
  }

  private void stopAllNodesTogether() {
    CountDownLatch notYetStopping = new CountDownLatch(3);
    CompletableFuture<Done> allAreStopping = new CompletableFuture<>();
    for (Application application : applications.values()) {
      CoordinatedShutdown.get(application.node)
          .addTask(
              CoordinatedShutdown.PhaseServiceUnbind(),
              "stop-together",
              () -> {
                notYetStopping.countDown();
                if (notYetStopping.getCount() == 0) {
                  allAreStopping.complete(Done.done());
                }
                return allAreStopping;
              });
    }

    List.of(1, 2, 3).stream().map(this::stopInBackground).toList().forEach(CompletableFuture::join);
  }

  @Test
  void entities_and_singletons_can_use_tidemark_while_they_stop_beside_a_dead_peer() {
    start(TidemarkTestKit.threeNodes().withSettings(id -> DEAD_NODE_STAYS_A_MEMBER), 3);
    int stopping = nodeOfSingleton();
    killPeerOf(stopping);

    kit.stop(stopping);

    assertThat(lastWorkOf(stopping + "/singleton")).isCompleted();
    assertThat(lastWorkOf(stopping + "/entity-.*")).isCompleted();
  }

  @Test
  void a_stopping_node_does_not_rely_on_a_new_process_at_the_address_of_a_dead_voter() {
    start(TidemarkTestKit.threeNodes().withSettings(id -> DEAD_NODE_STAYS_A_MEMBER), 3);
    int stopping = nodeOfSingleton();
    Address address = killPeerOf(stopping);
    String settings =
        """
        akka.actor.provider = cluster
        akka.remote.artery.canonical { hostname = "%s", port = %s }
        tidemark.auto-start = off
        """
            .formatted(address.getHost().orElseThrow(), address.getPort().orElseThrow());
    ActorSystem<Void> newProcess =
        ActorSystem.create(
            Behaviors.empty(), address.system(), ConfigFactory.parseString(settings));
    try {
      // A lookup in the other direction makes the stopping node accept messages from the address.
      String clusterDaemon = kit.node(stopping).address() + "/system/cluster";
      result(
          newProcess
              .classicSystem()
              .actorSelection(clusterDaemon)
              .resolveOne(Duration.ofMinutes(1)));

      kit.stop(stopping);

      assertThat(lastWorkOf(stopping + "/.*")).isCompleted();
    } finally {
      newProcess.terminate();
      result(newProcess.getWhenTerminated());
    }
  }

  @Test
  void
      entities_and_singletons_get_their_stop_messages_beside_a_dead_peer_that_nobody_has_noticed() {
    String settings =
        DEAD_NODE_STAYS_A_MEMBER
            + "akka.cluster.failure-detector.acceptable-heartbeat-pause = 10 minutes";
    start(TidemarkTestKit.threeNodes().withSettings(id -> settings), 3);
    int stopping = nodeOfSingleton();
    kit.kill(stopping % 3 + 1);

    kit.stop(stopping);

    assertThat(toldToStop)
        .containsAll(
            lastWork.keySet().stream().filter(it -> it.startsWith(stopping + "/")).toList());
  }

  @Test
  void entities_get_their_stop_messages_while_their_coordinator_waits_for_a_removed_member() {
    // It waits throughout Akka's removal margin, which equals stable-after.
    start(TidemarkTestKit.threeNodes().withSettings(id -> DEAD_NODE_STAYS_A_MEMBER), 3);
    int stopping = nodeOfSingleton();
    Cluster cluster = Cluster.get(kit.node(stopping));
    cluster.down(killPeerOf(stopping));
    await().atMost(Duration.ofSeconds(60)).until(() -> cluster.state().members().size() == 2);

    kit.stop(stopping);

    assertThat(toldToStop)
        .containsAll(
            lastWork.keySet().stream().filter(it -> it.startsWith(stopping + "/entity")).toList());
  }

  /** Kills another node, waits until this node has noticed, and returns the dead node's address. */
  private Address killPeerOf(int nodeId) {
    int peer = nodeId % 3 + 1;
    Address address = kit.node(peer).address();
    kit.kill(peer);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !Cluster.get(kit.node(nodeId)).state().getUnreachable().isEmpty());
    return address;
  }
}
