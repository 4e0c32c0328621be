package io.tidemark.failover;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import java.io.Serializable;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Crashes one of three nodes that have only the core and this module on their class path. They have
 * no downing provider, so nothing but fast failover can remove the crashed member.
 */
@Tag("long")
@Tag("fast-failover")
class FailoverWithOnlyTheCoreTest {
  private static final EntityTypeKey<Increment> TYPE =
      EntityTypeKey.create(Increment.class, "counter");
  private static final String DATABASE_URL = "jdbc:h2:mem:events";
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-node.conf"))
      include required(classpath("tidemark-failover.conf"))
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
      tidemark.broker.id = %s
      tidemark.storage.directory = "%s"
      tidemark.controller.voters = %s
      tidemark.ports.client = 0
      akka.persistence.journal.plugin = database
      database { class = "%s", url = "%s" }
      akka.actor { allow-java-serialization = on, warn-about-java-serializer-usage = off }
      akka.cluster.jmx.enabled = off
      # Terminating an actor system is then a crash.
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      """;

  private record Increment(ActorRef<Counted> replyTo) implements Serializable {}

  private record Counted(int count, String node) implements Serializable {}

  private final List<ActorSystem<Void>> nodes = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void stopNodes() {
    nodes.forEach(ActorSystem::terminate);
    nodes.forEach(node -> node.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void the_actor_of_a_partition_starts_on_another_node_after_a_crash() {
    startNodes(
        node ->
            orders(node)
                .initPerPartition(
                    TYPE,
                    partition ->
                        Behaviors.receiveMessage(
                            command -> {
                              command.replyTo().tell(new Counted(1, nameOf(node)));
                              return Behaviors.same();
                            })));
    Tidemark.get(nodes.get(0))
        .client()
        .admin()
        .createTopic(NewTopic.of("orders", 1))
        .toCompletableFuture()
        .join();
    Function<ActorSystem<?>, EntityRef<Increment>> actor =
        node -> orders(node).entityRefFor(TYPE, 0);
    Counted before = increment(actor);

    crash(before.node());

    assertThat(increment(actor).node()).isNotEqualTo(before.node());
  }

  @Test
  void an_entity_recovers_from_a_database_on_another_node_after_a_crash() throws SQLException {
    try (Connection database = DriverManager.getConnection(DATABASE_URL)) {
      DatabaseJournal.createTable(database);
      startNodes(
          node ->
              ClusterSharding.get(node)
                  .init(Entity.of(TYPE, entity -> persistentCounter(entity.getEntityId(), node))));
      Function<ActorSystem<?>, EntityRef<Increment>> entity =
          node -> ClusterSharding.get(node).entityRefFor(TYPE, "anna");
      Counted before = increment(entity);

      crash(before.node());

      Counted after = increment(entity);
      assertThat(after.node()).isNotEqualTo(before.node());
      assertThat(after.count()).isGreaterThan(before.count());
    }
  }

  private static PartitionSharding orders(ActorSystem<?> node) {
    return PartitionSharding.of(node, "orders", 1);
  }

  private static Behavior<Increment> persistentCounter(String id, ActorSystem<?> node) {
    return new EventSourcedBehavior<Increment, String, Integer>(PersistenceId.ofUniqueId(id)) {
      @Override
      public Integer emptyState() {
        return 0;
      }

      @Override
      public CommandHandler<Increment, String, Integer> commandHandler() {
        return (state, command) ->
            Effect()
                .persist("incremented")
                .thenReply(command.replyTo(), count -> new Counted(count, nameOf(node)));
      }

      @Override
      public EventHandler<Integer, String> eventHandler() {
        return (count, event) -> count + 1;
      }
    };
  }

  private void startNodes(Consumer<ActorSystem<Void>> application) {
    List<Integer> ports = FreePorts.find(3);
    List<String> voters = ports.stream().map("\"127.0.0.1:%s\""::formatted).toList();
    for (int id = 1; id <= 3; id++) {
      String settings =
          SETTINGS.formatted(
              ports.get(id - 1),
              id,
              directory.resolve("node-" + id).toString().replace('\\', '/'),
              voters,
              DatabaseJournal.class.getName(),
              DATABASE_URL);
      ActorSystem<Void> node =
          ActorSystem.create(
              Behaviors.empty(), "shop", ConfigFactory.load(ConfigFactory.parseString(settings)));
      nodes.add(node);
      Tidemark.get(node).joinCluster(node::terminate);
      application.accept(node);
    }
    await().until(() -> nodes.stream().allMatch(node -> Tidemark.get(node).isReady()));
    assertThat(nodes.get(0).settings().config().hasPath("tidemark.groups"))
        .as("The services are on the class path")
        .isFalse();
    assertThat(Cluster.get(nodes.get(0)).downingProvider().downingActorProps().isEmpty()).isTrue();
  }

  private void crash(String name) {
    ActorSystem<Void> node =
        nodes.stream().filter(it -> nameOf(it).equals(name)).findAny().orElseThrow();
    // Actor systems with the same name are equal.
    nodes.removeIf(it -> it == node);
    node.terminate();
    node.getWhenTerminated().toCompletableFuture().join();
    await().until(() -> Tidemark.get(nodes.get(0)).failovers().count() > 0);
  }

  /** Repeats the request until it gets a reply, because it is lost if it goes to a dead node. */
  private Counted increment(Function<ActorSystem<?>, EntityRef<Increment>> actor) {
    return await()
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .until(
            () ->
                actor
                    .apply(nodes.get(0))
                    .<Counted>ask(Increment::new, Duration.ofSeconds(1))
                    .toCompletableFuture()
                    .join(),
            Objects::nonNull);
  }

  private static String nameOf(ActorSystem<?> node) {
    return node.address().toString();
  }

  private static ConditionFactory await() {
    return Awaitility.await().dontCatchUncaughtExceptions().atMost(Duration.ofMinutes(1));
  }
}
