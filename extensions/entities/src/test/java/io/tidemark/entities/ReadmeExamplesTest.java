package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.entities.EntitiesExamplesTest.Account;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples of README.md, on a node with the settings that it shows. */
class ReadmeExamplesTest {
  private static ActorSystem<Void> system;

  private final CompletableFuture<String> confirmed = new CompletableFuture<>();
  private final CompletableFuture<String> prepared = new CompletableFuture<>();

  @BeforeAll
  static void startNode(@TempDir Path dir) throws IOException {
    String settings =
        blocks("hocon")
            .get(0)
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
  void a_consumer_reads_the_order_that_a_producer_has_written() {
    TidemarkClient client = Tidemark.get(system).client();
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    var order = new ProducerRecord<>("orders", "customer-7", "two cups of tea");

    client
        .ensureTopic(NewTopic.of("orders", 1)) // one partition, with up to three replicas
        .thenCompose(topic -> producer.send(order))
        .whenComplete(
            (metadata, failure) -> {
              if (failure == null) {
                confirmOrder(order, metadata.offset());
              } else {
                reportUnconfirmedOrder(order, failure);
              }
            });

    assertEquals("customer-7 at offset 0", result(confirmed));

    CompletionStage<Done> consuming =
        Consumer.plainSource(
                ConsumerSettings.create(client, Deserializer.string(), Deserializer.string()),
                Subscriptions.assignmentFromEarliest(new TopicPartition("orders", 0)))
            .runWith(Sink.foreach(record -> prepareOrder(record.key(), record.value())), system);

    assertEquals("two cups of tea for customer-7", result(prepared));
    assertFalse(consuming.toCompletableFuture().isDone());
    result(producer.close());
  }

  private void confirmOrder(ProducerRecord<String, String> order, long offset) {
    confirmed.complete(order.key() + " at offset " + offset);
  }

  private void reportUnconfirmedOrder(ProducerRecord<String, String> order, Throwable failure) {
    confirmed.completeExceptionally(new AssertionError("Could not send " + order, failure));
  }

  private void prepareOrder(String customer, String order) {
    prepared.complete(order + " for " + customer);
  }

  @Test
  void the_counter_state_machine_returns_consecutive_invoice_numbers() {
    record Add(long amount) implements Command<Long, Long> {}
    record Added(long amount) {}

    MachineType<Added, Long> counter =
        MachineType.<Added, Long>of("counter", 0L)
            .onCommand(
                Add.class,
                (total, command, effects) ->
                    effects.persist(new Added(command.amount())).thenReply(newTotal -> newTotal))
            .onEvent(Added.class, (total, event) -> total + event.amount());

    MachineRef<Long> invoices = Machines.get(system).init(counter).refFor("invoices");
    CompletionStage<Long> invoiceNumber = invoices.ask(new Add(1));

    assertEquals(1, result(invoiceNumber));
    assertEquals(2, result(invoices.ask(new Add(1))));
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
  void the_actor_of_a_keys_partition_responds() {
    PartitionSharding sales = PartitionSharding.of(system, "sales", 6);
    sales.initPerPartition(Totals.TYPE, Totals::create);

    CompletionStage<Long> total =
        sales
            .entityRefFor(Totals.TYPE, sales.partitionOf("anna"))
            .ask(replyTo -> new Totals.Get("anna", replyTo), Duration.ofSeconds(60));

    assertEquals(sales.partitionOf("anna"), result(total).intValue());
  }

  /**
   * Responds with the number of its partition. The example partition-actors has a real consumer.
   */
  private static final class Totals {
    record Get(String customer, ActorRef<Long> replyTo) {}

    static final EntityTypeKey<Get> TYPE = EntityTypeKey.create(Get.class, "Totals");

    static Behavior<Get> create(TopicPartition partition) {
      return Behaviors.receiveMessage(
          get -> {
            get.replyTo().tell((long) partition.partition());
            return Behaviors.same();
          });
    }
  }

  @Test
  void every_java_example_of_the_readme_appears_in_this_class() throws IOException {
    String source =
        Files.readString(Path.of("src/test/java/io/tidemark/entities/ReadmeExamplesTest.java"));

    List<String> examples = blocks("java");

    assertEquals(5, examples.size());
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
