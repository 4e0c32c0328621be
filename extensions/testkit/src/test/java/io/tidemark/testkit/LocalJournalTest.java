package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.RecoveryFailed;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import io.tidemark.cluster.internal.node.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The application's own persistent actors on the local journal, in a cluster of three nodes. */
@Tag("long")
class LocalJournalTest {
  @RegisterExtension
  static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withSettings(
              """
              akka.persistence.journal.plugin = tidemark.journal.each-commit
              akka.cluster.sharding { remember-entities = on, remember-entities-store = eventsourced }
              """);

  private static final String RECOVERED = "recovered";

  private final CompletableFuture<String> recovery = new CompletableFuture<>();

  @Test
  void a_sharded_entity_cannot_recover_from_the_local_journal() {
    EntityTypeKey<String> key = EntityTypeKey.create(String.class, "cart");
    for (int id = 1; id <= 3; id++) {
      ClusterShardingSettings settings =
          ClusterShardingSettings.create(TIDEMARK.node(id)).withRememberEntities(false);
      ClusterSharding.get(TIDEMARK.node(id))
          .init(Entity.of(key, it -> persistent("cart")).withSettings(settings));
    }

    ClusterSharding.get(TIDEMARK.node(1)).entityRefFor(key, "7").tell("start");

    assertTrue(await(recovery).contains("tidemark-journal.conf"), recovery.join());
  }

  @Test
  void a_cluster_singleton_cannot_recover_from_the_local_journal() {
    for (int id = 1; id <= 3; id++) {
      ClusterSingleton.get(TIDEMARK.node(id)).init(SingletonActor.of(persistent("till"), "till"));
    }

    assertTrue(await(recovery).contains("tidemark-journal.conf"), recovery.join());
  }

  @Test
  void a_node_local_actor_recovers_from_the_local_journal() {
    TIDEMARK.node(1).systemActorOf(persistent("local"), "local", Props.empty());

    assertEquals(RECOVERED, await(recovery));
  }

  @Test
  void remember_entities_does_not_store_partition_replicas_in_the_journal_of_the_application()
      throws Exception {
    TIDEMARK.createTopic("orders", 1);
    await(await(TIDEMARK.client().reader("orders", 0)).latest());

    List<String> ids = Node.of(TIDEMARK.node(1)).storage().persistenceIds();

    assertEquals(List.of(), ids.stream().filter(it -> it.contains("sharding")).toList());
  }

  private Behavior<String> persistent(String id) {
    return Behaviors.setup(
        context ->
            new EventSourcedBehavior<String, String, String>(PersistenceId.ofUniqueId(id)) {
              @Override
              public String emptyState() {
                return "";
              }

              @Override
              public CommandHandler<String, String, String> commandHandler() {
                return (state, command) -> Effect().none();
              }

              @Override
              public EventHandler<String, String> eventHandler() {
                return (state, event) -> state;
              }

              @Override
              public SignalHandler<String> signalHandler() {
                return newSignalHandlerBuilder()
                    .onSignal(RecoveryCompleted.instance(), state -> recovery.complete(RECOVERED))
                    .onSignal(
                        RecoveryFailed.class,
                        (state, failed) -> recovery.complete(failed.failure().getMessage()))
                    .build();
              }
            });
  }
}
