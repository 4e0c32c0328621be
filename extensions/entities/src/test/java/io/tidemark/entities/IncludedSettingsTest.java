package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorCell;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.ddata.FlagKey;
import akka.cluster.ddata.Replicator;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.dispatch.Envelope;
import akka.persistence.Persistence;
import akka.persistence.journal.WriteEventAdapter;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.failover.internal.EntityMailbox;
import io.tidemark.failover.internal.ReplicatorMessageQueue;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that an application includes must not break Akka's other features. */
class IncludedSettingsTest {
  private static final String INCLUDES =
      """
      include required(classpath("tidemark-node.conf"))
      include required(classpath("tidemark-journal.conf"))
      include required(classpath("tidemark-failover.conf"))
      """;

  /** Makes each write as slow as one during a fail-over. */
  public static final class Slow implements WriteEventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      return new CompletableFuture<>().completeOnTimeout(event, 800, TimeUnit.MILLISECONDS).join();
    }
  }

  /** With half a core, a starting controller can be busy for longer than a shortened timeout. */
  @Test
  void no_timeout_is_shorter_than_the_default_of_akka_or_tidemark() {
    Config ours = ConfigFactory.parseString(INCLUDES).resolve();
    Config defaults = ConfigFactory.defaultReference();

    List<String> shorter =
        ours.entrySet().stream()
            .map(it -> it.getKey())
            .filter(it -> it.endsWith("timeout") && defaults.hasPath(it))
            .filter(it -> ours.getDuration(it).compareTo(defaults.getDuration(it)) < 0)
            .toList();

    assertEquals(List.of(), shorter);
  }

  @Test
  @Tag("long")
  void
      a_slow_write_restarts_no_remembered_entity_because_only_shard_coordinators_get_the_short_timeout() {
    String settings =
        INCLUDES
            + """
        akka.cluster.sharding { remember-entities = on, remember-entities-store = eventsourced, number-of-shards = 1 }
        tidemark.entities.journal {
          event-adapters.slow = "io.tidemark.entities.IncludedSettingsTest$Slow"
          event-adapter-bindings."java.lang.Object" = slow
        }
        """;
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().withSettings(settings).start()) {
      ActorSystem<Void> node = kit.node(1);
      Notebook.of(node, "warm", "", "").recovered();
      AtomicInteger starts = new AtomicInteger();
      var key = EntityTypeKey.create(Runnable.class, "Remembered");
      ClusterSharding.get(node)
          .init(
              Entity.of(
                  key,
                  context -> {
                    starts.incrementAndGet();
                    return Behaviors.receiveMessage(
                        task -> {
                          task.run();
                          return Behaviors.same();
                        });
                  }));

      for (String id : List.of("old", "new", "old")) {
        CompletableFuture<String> reply = new CompletableFuture<>();
        ClusterSharding.get(node).entityRefFor(key, id).tell(() -> reply.complete(id));
        result(reply);
      }

      assertEquals(2, starts.get());
      assertOnlyCoordinatorsRetrySoon(node.classicSystem());
      assertJournalWaitsForTheLease(node.classicSystem());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void entities_and_singletons_can_persist_events_while_the_only_node_shuts_down(
      boolean isSingleton) {
    String settings =
        INCLUDES
            + """
        tidemark.entities.journal {
          event-adapters.slow = "io.tidemark.entities.IncludedSettingsTest$Slow"
          event-adapter-bindings."java.lang.String" = slow
        }
        """;
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().withSettings(settings).start()) {
      Notebook notebook = Notebook.of(kit.node(1), "last", "", "").write(1);
      CompletableFuture<String> started = new CompletableFuture<>();
      Behavior<String> entity =
          Behaviors.receiveMessage(
              it -> {
                if (started.complete(it)) {
                  return Behaviors.same();
                }
                // Together they take longer than a lease.
                for (String event : List.of("a", "b", "c", "d")) {
                  notebook.writeAsync(event).toCompletableFuture().get(10, TimeUnit.SECONDS);
                }
                return Behaviors.stopped();
              });
      if (isSingleton) {
        ClusterSingleton.get(kit.node(1))
            .init(SingletonActor.of(entity, "last").withStopMessage("stop"))
            .tell("start");
      } else {
        var key = EntityTypeKey.create(String.class, "Last");
        ClusterSharding.get(kit.node(1))
            .init(Entity.of(key, context -> entity).withStopMessage("stop"));
        ClusterSharding.get(kit.node(1)).entityRefFor(key, "1").tell("start");
      }
      result(started);

      kit.stop(1);
      kit.restart(1);

      assertEquals(
          List.of(1, "a", "b", "c", "d"), Notebook.of(kit.node(1), "last", "", "").recovered());
    }
  }

  private static void assertJournalWaitsForTheLease(akka.actor.ActorSystem system) {
    ActorRef journal = Persistence.get(system).journalFor("", ConfigFactory.empty());
    ActorCell cell = (ActorCell) ((ActorRefWithCell) journal).underlying();
    assertEquals(EntityMailbox.LeaseCheckingQueue.class, cell.mailbox().messageQueue().getClass());
  }

  private static void assertOnlyCoordinatorsRetrySoon(akka.actor.ActorSystem system) {
    Duration minute = Duration.ofMinutes(1);
    ActorRef replicator =
        result(system.actorSelection("/system/sharding/replicator").resolveOne(minute));
    ActorCell cell = (ActorCell) ((ActorRefWithCell) replicator).underlying();
    assertEquals(ReplicatorMessageQueue.class, cell.mailbox().messageQueue().getClass());

    ReplicatorMessageQueue queue = new ReplicatorMessageQueue(system);
    Function<String, Long> timeoutMs =
        key -> {
          var get = new Replicator.Get<>(FlagKey.create(key), new Replicator.ReadAll(minute));
          queue.enqueue(replicator, Envelope.apply(get, replicator, system));
          return ((Replicator.Get<?>) queue.dequeue().message()).consistency().timeout().toMillis();
        };
    assertEquals(500, timeoutMs.apply("RememberedCoordinatorState"));
    assertEquals(60_000, timeoutMs.apply("shard-Remembered-all"));
  }
}
