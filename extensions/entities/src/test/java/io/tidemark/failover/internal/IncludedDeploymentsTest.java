package io.tidemark.failover.internal;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.AbstractActor;
import akka.actor.AbstractActorWithStash;
import akka.actor.ActorIdentity;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Identify;
import akka.actor.PoisonPill;
import akka.actor.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingSettings;
import akka.cluster.sharding.ShardCoordinator;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.dispatch.Futures;
import akka.persistence.Persistence;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;

/**
 * Checks the dispatchers and mailboxes that each include assigns by itself, because an application
 * may use either one without the other. No node runs, so the test operates the gate.
 */
@Tag("long")
class IncludedDeploymentsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-node.conf"))
      include required(classpath("%s.conf"))
      tidemark.auto-start = off
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      akka.cluster.jmx.enabled = off
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      """;

  /** Replies with the name of its thread. */
  static final class PlainEntity extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(it -> sender().tell(threadName(), self())).build();
    }
  }

  /** Replies with the name of its thread. Akka gives it another mailbox because of its stash. */
  static final class StashingEntity extends AbstractActorWithStash {
    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(it -> sender().tell(threadName(), self())).build();
    }
  }

  /** Takes a message as the ID of both the entity and its shard. */
  private static final class ById implements ShardRegion.MessageExtractor {
    @Override
    public String entityId(Object message) {
      return (String) message;
    }

    @Override
    public Object entityMessage(Object message) {
      return message;
    }

    @Override
    public String shardId(Object message) {
      return (String) message;
    }
  }

  private ActorSystem system;
  private TestKit probe;

  private static String threadName() {
    return Thread.currentThread().getName();
  }

  private void start(String include) {
    var config = ConfigFactory.load(ConfigFactory.parseString(SETTINGS.formatted(include)));
    system = ActorSystem.create("shop", config);
    probe = new TestKit(system);
    Cluster.get(system).join(Cluster.get(system).selfAddress());
  }

  private ActorRef startRegion(Props entity) {
    return ClusterSharding.get(system)
        .start("Worker", entity, ClusterShardingSettings.create(system), new ById());
  }

  /** Sends the message while the node has no lease, and then grants one. */
  private void assertWaitsForLease(ActorRef recipient, Object message, Class<?> responseType) {
    EntityLeaseGate gate = EntityLeaseGate.of(system);
    gate.enable();
    recipient.tell(message, probe.getRef());
    probe.expectNoMessage(Duration.ofMillis(500));

    gate.openUntil(System.nanoTime() + Duration.ofHours(1).toNanos());

    probe.expectMsgClass(TIMEOUT, responseType);
  }

  @AfterEach
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  /** The deployment for shard coordinators would hide the wildcard from a shard "singleton". */
  @ParameterizedTest
  @ValueSource(strings = {"tidemark-journal", "tidemark-failover"})
  void entities_and_singletons_run_on_threads_with_large_stacks(String include) {
    start(include);
    ActorRef region = startRegion(Props.create(PlainEntity.class));
    CompletableFuture<String> singletonThread = new CompletableFuture<>();
    var singleton =
        Behaviors.<String>setup(
            context -> {
              singletonThread.complete(threadName());
              return Behaviors.ignore();
            });
    ClusterSingleton.get(Adapter.toTyped(system)).init(SingletonActor.of(singleton, "worker"));

    for (String shard : Set.of("1", "singleton")) {
      region.tell(shard, probe.getRef());
      assertThat(probe.expectMsgClass(TIMEOUT, String.class)).as(shard).contains("-entities-");
    }
    assertThat(singletonThread).succeedsWithin(TIMEOUT).asString().contains("-entities-");
  }

  /** The entity's dispatcher has its own type, so only the mailbox can check the lease. */
  @ParameterizedTest
  @ValueSource(classes = {PlainEntity.class, StashingEntity.class})
  void a_classic_entity_on_any_dispatcher_handles_no_message_without_a_lease(Class<?> type) {
    start("tidemark-failover");
    Props entity = Props.create(type).withDispatcher("akka.actor.default-blocking-io-dispatcher");
    ActorRef region = startRegion(entity);
    region.tell("1", probe.getRef());
    probe.expectMsgClass(TIMEOUT, String.class);

    assertWaitsForLease(region, "1", String.class);
  }

  @Test
  void a_journal_plugin_of_akka_handles_no_message_without_a_lease() {
    start("tidemark-failover");
    ActorRef journal =
        Persistence.get(system).journalFor("akka.persistence.journal.inmem", ConfigFactory.empty());

    assertWaitsForLease(journal, new Identify(1), ActorIdentity.class);
  }

  /** With Akka's retry interval of 2 s, ten requests would take at least 16 s. */
  @Test
  void a_shard_region_soon_asks_again_for_a_shard_that_the_coordinator_could_not_place() {
    start("tidemark-failover");
    CountDownLatch requests = new CountDownLatch(10);
    var failing =
        new ShardCoordinator.ShardAllocationStrategy() {
          @Override
          public Future<ActorRef> allocateShard(
              ActorRef requester,
              String shard,
              scala.collection.immutable.Map<ActorRef, IndexedSeq<String>> allocations) {
            requests.countDown();
            return requests.getCount() == 0
                ? Futures.successful(requester)
                : Futures.failed(new IllegalStateException("not yet"));
          }

          @Override
          public Future<scala.collection.immutable.Set<String>> rebalance(
              scala.collection.immutable.Map<ActorRef, IndexedSeq<String>> allocations,
              scala.collection.immutable.Set<String> inProgress) {
            return Futures.successful(scala.collection.immutable.Set$.MODULE$.<String>empty());
          }
        };
    ClusterSharding.get(system)
        .start(
            "Worker",
            Props.create(PlainEntity.class),
            ClusterShardingSettings.create(system),
            new ById(),
            failing,
            PoisonPill.getInstance())
        .tell("1", probe.getRef());

    probe.expectMsgClass(Duration.ofSeconds(15), String.class);
  }
}
