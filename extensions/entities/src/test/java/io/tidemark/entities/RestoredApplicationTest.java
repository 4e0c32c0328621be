package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.Offset;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RestoreOptions;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Table;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.LeaderElection;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.Schedule;
import io.tidemark.recipes.ScheduledJob;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application with work of its own starts unchanged on an empty disk and is restored. */
@Tag("long")
class RestoredApplicationTest {
  record Arm() implements Command<Boolean, Boolean> {}

  record Ring() implements Command<Boolean, Boolean> {}

  record HasRung() implements Command<Boolean, Boolean> {}

  record Changed(boolean hasRung) {}

  record Deposit(int cents, ActorRef<Integer> replyTo) {}

  private static final MachineType<Changed, Boolean> ALARM =
      MachineType.<Changed, Boolean>of("alarm", false)
          .withPartitions(1)
          .onCommand(
              Arm.class,
              (rung, it, effect) ->
                  effect
                      .persist(new Changed(false))
                      .startTimerAt("ring", new Ring(), Instant.EPOCH)
                      .thenReply(now -> now))
          .onCommand(
              Ring.class,
              (rung, it, effect) -> effect.persist(new Changed(true)).thenReply(now -> now))
          .onCommand(HasRung.class, (rung, it, effect) -> effect.reply(rung))
          .onEvent(Changed.class, (rung, it) -> it.hasRung());

  private static final class Account extends EventSourcedBehavior<Deposit, Integer, Integer> {
    Account() {
      super(PersistenceId.of("Account", "anna"));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public EventHandler<Integer, Integer> eventHandler() {
      return Integer::sum;
    }

    @Override
    public CommandHandler<Deposit, Integer, Integer> commandHandler() {
      return (sum, it) -> Effect().persist(it.cents()).thenReply(it.replyTo(), now -> now);
    }
  }

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(3);

  @TempDir private Path store;
  private final Set<String> worked = ConcurrentHashMap.newKeySet();
  private volatile CompletionStage<Integer> firstReply;

  @Test
  void
      the_first_request_sees_restored_data_and_timers_jobs_elections_consumers_and_live_queries_pause_until_the_restore_is_finished()
          throws Exception {
    TidemarkTestKit site = siteWithBackup();

    try (TidemarkTestKit next =
        site.withSettings("tidemark.restore.from = \"%s\"".formatted(store.toUri()))
            .onStart((id, node) -> startApplication(node))
            .start()) {
      MachineRef<Boolean> alarm = Machines.get(next.node(1)).init(ALARM).refFor("morning");
      await(alarm.ask(new Arm()));
      assertEquals(101, await(firstReply));
      TidemarkClient outside = TidemarkClient.connect(next.node(1), next.addresses());
      startConsumers("outside", outside, next.node(1));
      var fromLatest = Subscriptions.assignmentFromLatest(new TopicPartition("orders", 0));
      Consumer.plainSource(consuming(outside), fromLatest)
          .runForeach(it -> worked.add("from latest: " + it.value()), next.node(1));
      assertDataIsReadable(outside, next.node(1));
      // The lock of the lost cluster expires first, so the other work has had time to begin.
      var lock = Locks.get(next.node(1)).acquire("importer", TIME_TO_LIVE);
      await(lock.granted());
      await(lock.release());
      assertEquals(Set.of(), worked);
      assertFalse(await(alarm.ask(new HasRung())));
      var producing = ProducerSettings.create(outside, Serializer.string(), Serializer.string());
      await(Producer.create(producing).send(new ProducerRecord<>("orders", "anna", "coffee")));

      await(next.client().admin().backups().finishRestore());

      Awaitility.await()
          .atMost(PATIENCE)
          .until(() -> worked.size() == 14 && await(alarm.ask(new HasRung())));
      assertTrue(worked.contains("from latest: coffee"), worked::toString);
    }
  }

  @Test
  void a_restore_into_a_running_cluster_pauses_live_queries_and_elections_until_it_is_finished()
      throws Exception {
    try (TidemarkTestKit next = siteWithBackup().start()) {
      ActorSystem<Void> node = next.node(1);
      Locks locks = Locks.get(node);
      JournalQueries.get(node);
      next.createTopic("unused", 1);

      await(
          next.client()
              .admin()
              .backups()
              .restore(RestoreOptions.from(store.toUri().toString()), _ -> {}));
      startLiveQueries(node);
      startElection(node);

      assertEquals(1, await(countStoredEvents(node)));
      // The lock of the lost cluster expires first, so the other work has had time to begin.
      var lock = locks.acquire("importer", TIME_TO_LIVE);
      await(lock.granted());
      await(lock.release());
      assertEquals(Set.of(), worked);

      await(next.client().admin().backups().finishRestore());

      Awaitility.await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertEquals(Set.of("by slices", "by ID", "IDs", "leader"), worked));
    }
  }

  /** Backs up a cluster with some data, and returns the settings for a new one. */
  private TidemarkTestKit siteWithBackup() throws Exception {
    TidemarkTestKit site =
        TidemarkTestKit.singleNode()
            .withSettings("include required(classpath(\"tidemark-journal.conf\"))")
            .withSettings(
                "akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider")
            .withSettings("tidemark.backup.url = \"%s\"".formatted(store.toUri()));
    try (TidemarkTestKit old = site.start()) {
      await(deposit(old.node(1), 100));
      old.createTopic("orders", 1);
      var producing =
          ProducerSettings.create(old.client(), Serializer.string(), Serializer.string());
      await(Producer.create(producing).send(new ProducerRecord<>("orders", "anna", "tea")));
      await(Locks.get(old.node(1)).acquire("importer", TIME_TO_LIVE).granted());
      await(old.client().admin().backups().take(progress -> {}));
    }
    return site;
  }

  private void startLiveQueries(ActorSystem<Void> node) {
    JournalQueries queries = JournalQueries.get(node);
    queries
        .eventsBySlices("Account", 0, 1023, Offset.noOffset())
        .runForeach(_ -> worked.add("by slices"), node);
    queries.eventsByPersistenceId("Account|anna", 1, 9).runForeach(_ -> worked.add("by ID"), node);
    queries.persistenceIds().runForeach(_ -> worked.add("IDs"), node);
  }

  private static CompletionStage<Integer> countStoredEvents(ActorSystem<Void> node) {
    return JournalQueries.get(node)
        .currentEventsBySlices("Account", 0, 1023, Offset.noOffset())
        .runFold(0, (count, _) -> count + 1, node);
  }

  private void startApplication(ActorSystem<Void> node) {
    firstReply = deposit(node, 1);
    startConsumers("inside", Tidemark.get(node).client(), node);
    startLiveQueries(node);
    ScheduledJob.start(
        Locks.get(node),
        "report",
        Schedule.every(Duration.ofSeconds(1)),
        run -> CompletableFuture.completedFuture(worked.add("job")));
    startElection(node);
  }

  private void startElection(ActorSystem<Void> node) {
    LeaderElection.start(
        Locks.get(node),
        "importer",
        TIME_TO_LIVE,
        lock -> {
          worked.add("leader");
          return Behaviors.ignore();
        });
  }

  private static ConsumerSettings<String, String> consuming(TidemarkClient client) {
    return ConsumerSettings.create(client, Deserializer.string(), Deserializer.string());
  }

  private void startConsumers(String name, TidemarkClient client, ActorSystem<Void> node) {
    var settings = consuming(client);
    var partition = new TopicPartition("orders", 0);
    Consumer.committableSource(settings.withGroupId(name), Subscriptions.topics("orders"))
        .runForeach(_ -> worked.add(name + " group"), node);
    Transactional.source(settings.withGroupId(name + "-once"), Subscriptions.topics("orders"))
        .runForeach(_ -> worked.add(name + " exactly once"), node);
    Consumer.plainSource(settings, Subscriptions.assignmentFromEarliest(partition))
        .runForeach(_ -> worked.add(name + " assignment"), node);
    node.systemActorOf(
        ActorConsumer.consume(
            settings,
            partition,
            StartPosition.BEGINNING,
            _ -> worked.add(name + " actor"),
            Behaviors.ignore()),
        name,
        Props.empty());
  }

  private static void assertDataIsReadable(TidemarkClient client, ActorSystem<Void> node)
      throws Exception {
    try (var table = Table.of(consuming(client), "orders")) {
      await(table.caughtUp());
      assertEquals(Map.of("anna", "tea"), table.snapshot());
    }
    assertEquals(1, await(await(client.reader("orders", 0)).latest()));
    assertEquals(2, await(countStoredEvents(node)));
  }

  private static CompletionStage<Integer> deposit(ActorSystem<Void> node, int cents) {
    ActorRef<Deposit> account = node.systemActorOf(new Account(), "account", Props.empty());
    return AskPattern.ask(account, to -> new Deposit(cents, to), PATIENCE, node.scheduler());
  }

  private static <T> T await(CompletionStage<T> call) throws Exception {
    return call.toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }
}
