package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.pattern.Patterns;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionEvent;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.entities.EntitiesExamplesTest.Account;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the short examples of README.md on a node with the settings that it shows. The first,
 * complete program has its own test in the core, {@code ReadmeProgramTest}.
 */
class ReadmeExamplesTest {
  private static ActorSystem<Void> system;

  @BeforeAll
  static void startNode(@TempDir Path dir) throws IOException {
    String journalInclude = "include required(classpath(\"tidemark-journal.conf\"))";
    String resolver =
        "akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider";
    String settings =
        blocks("hocon")
            .get(0)
            .replaceFirst("\\R", "\n" + journalInclude + "\n" + resolver + "\n")
            .replace("25520", "" + FreePorts.find(1).get(0))
            .replace("data/node-1", "\"" + dir.resolve("node-1") + "\"");
    Config config = ConfigFactory.parseString(settings).withFallback(ConfigFactory.load());
    system = ActorSystem.create(Behaviors.empty(), "shop", config.resolve());
  }

  @AfterAll
  static void stopNode() {
    system.terminate();
    result(system.getWhenTerminated());
  }

  @Test
  void the_deposit_of_a_sharded_account_is_stored_in_the_replicated_journal() {
    var accounts = EntityTypeKey.create(Account.Deposit.class, "Account");
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(accounts, entity -> new Account(entity.getEntityId())));

    CompletionStage<Integer> balance =
        sharding
            .entityRefFor(accounts, "anna")
            .ask(replyTo -> new Account.Deposit(100, replyTo), Duration.ofSeconds(60));

    assertEquals(100, result(balance));
    assertEquals(
        100,
        result(
            JournalQueries.get(system)
                .currentEventsByPersistenceId("Account|anna", 0, Long.MAX_VALUE)
                .map(it -> it.event())
                .runWith(Sink.head(), system)));
  }

  @Test
  @Tag("long")
  void the_actor_of_a_keys_partition_responds_with_the_total_of_that_key() {
    result(Tidemark.get(system).whenReady());
    TidemarkClient client = Tidemark.get(system).client();
    result(client.ensureTopic(NewTopic.of("sales", 6)));
    var producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.json(Long.class)));
    result(producer.send(new ProducerRecord<>("sales", "anna", 250L)));
    var settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Long.class));

    PartitionSharding sales = PartitionSharding.of(system, "sales", 6);
    sales.initPerPartition(
        Totals.TYPE,
        partition ->
            ActorConsumer.consume(
                settings, partition, StartPosition.BEGINNING, Consumed::new, Totals.create()));

    var totals = sales.entityRefFor(Totals.TYPE, sales.partitionOf("anna"));
    CompletionStage<Long> total =
        Patterns.retry( // A crash can lose the query.
            () -> totals.<Long>ask(replyTo -> new GetTotal("anna", replyTo), Duration.ofSeconds(1)),
            90,
            system.executionContext());

    assertEquals(250, result(total));
  }

  private sealed interface TotalsCommand {}

  private record Consumed(PartitionEvent<String, Long> event) implements TotalsCommand {}

  private record GetTotal(String customer, ActorRef<Long> replyTo) implements TotalsCommand {}

  /** Like the actor of the example partition-actors, but without saved state. */
  private static final class Totals {
    static final EntityTypeKey<TotalsCommand> TYPE =
        EntityTypeKey.create(TotalsCommand.class, "Totals");

    private final Map<String, Long> cents = new HashMap<>();
    private boolean isCaughtUp;

    static Behavior<TotalsCommand> create() {
      return Behaviors.receiveMessage(new Totals()::onCommand);
    }

    private Behavior<TotalsCommand> onCommand(TotalsCommand command) {
      if (command instanceof Consumed consumed) {
        if (consumed.event() instanceof PartitionEvent.Received<String, Long> sale) {
          cents.merge(sale.record().key(), sale.record().value(), Long::sum);
          sale.requestNext();
        }
        isCaughtUp |= consumed.event() instanceof PartitionEvent.CaughtUp;
      } else if (command instanceof GetTotal query && isCaughtUp) {
        query.replyTo().tell(cents.getOrDefault(query.customer(), 0L));
      }
      return Behaviors.same();
    }
  }

  @Test
  void every_short_java_example_of_the_readme_appears_in_this_class() throws IOException {
    String source =
        Files.readString(Path.of("src/test/java/io/tidemark/entities/ReadmeExamplesTest.java"));

    List<String> examples = blocks("java").stream().skip(1).toList();

    assertEquals(1, examples.size());
    for (String example : examples) {
      assertTrue(source.replaceAll("\\s", "").contains(example.replaceAll("\\s", "")), example);
    }
  }

  private static List<String> blocks(String language) throws IOException {
    return Pattern.compile("```" + language + "\\R(.*?)```", Pattern.DOTALL)
        .matcher(ProjectTree.read("README.md"))
        .results()
        .map(block -> block.group(1))
        .toList();
  }
}
