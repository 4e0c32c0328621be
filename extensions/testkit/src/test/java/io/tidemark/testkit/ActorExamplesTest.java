package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.pattern.Patterns;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.PartitionEvent;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the guides' code for consuming into an actor, and for entities by key. */
@Tag("long")
class ActorExamplesTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              "akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider");

  private final ActorSystem<?> system = TIDEMARK.node(1);

  record Order(String customer, int cups) {}

  sealed interface Command {}

  record GetCups(ActorRef<Long> replyTo) implements Command {}

  record Consumed(PartitionEvent<String, Order> event) implements Command {}

  static Behavior<Command> create(ConsumerSettings<String, Order> settings, TopicPartition from) {
    return ActorConsumer.consume(
        settings, from, StartPosition.BEGINNING, Consumed::new, counting(0));
  }

  static Behavior<Command> counting(long cups) {
    return Behaviors.receive(Command.class)
        .onMessage(Consumed.class, consumed -> onEvent(consumed.event(), cups))
        .onMessage(GetCups.class, query -> onGetCups(query, cups))
        .build();
  }

  static Behavior<Command> onEvent(PartitionEvent<String, Order> event, long cups) {
    if (event instanceof PartitionEvent.Received<String, Order> received) {
      received.requestNext();
      return counting(cups + received.record().value().cups());
    }
    return Behaviors.same();
  }

  static Behavior<Command> onGetCups(GetCups query, long cups) {
    query.replyTo().tell(cups);
    return Behaviors.same();
  }

  @Test
  void the_consuming_actor_counts_the_cups_of_all_orders() {
    TIDEMARK.createTopic("teas", 1);
    var client = TIDEMARK.client();
    var producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.json(Order.class)));
    await(producer.send(new ProducerRecord<>("teas", "ada", new Order("ada", 2))));
    await(producer.send(new ProducerRecord<>("teas", "ben", new Order("ben", 3))));
    var settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Order.class));

    ActorRef<Command> counter =
        system.systemActorOf(
            create(settings, new TopicPartition("teas", 0)), "counter", Props.empty());

    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> cupsOf(counter) == 5);
  }

  private long cupsOf(ActorRef<Command> counter) {
    return await(
        AskPattern.<Command, Long>ask(
            counter, GetCups::new, Duration.ofMinutes(1), system.scheduler()));
  }

  @Test
  void an_entity_by_key_runs_in_the_shard_of_its_keys_partition() {
    TIDEMARK.createTopic("orders", 6);
    PartitionSharding orders = PartitionSharding.of(system, "orders", 6);

    orders.initByKey(Entity.of(Customer.TYPE, entity -> Customer.create(entity.getEntityId())));

    var ada = ClusterSharding.get(system).entityRefFor(Customer.TYPE, "ada");
    CompletionStage<String> status =
        Patterns.retry(
            () -> ada.<String>ask(Customer.GetStatus::new, Duration.ofSeconds(1)),
            90,
            system.executionContext());

    assertThat(await(status)).isEqualTo("ada in %s-of-6", orders.partitionOf("ada"));
  }

  private static final class Customer {
    record GetStatus(ActorRef<String> replyTo) {}

    static final EntityTypeKey<GetStatus> TYPE = EntityTypeKey.create(GetStatus.class, "Customer");

    static Behavior<GetStatus> create(String name) {
      return Behaviors.receive(
          (context, query) -> {
            query.replyTo().tell(name + " in " + context.getSelf().path().parent().name());
            return Behaviors.same();
          });
    }
  }
}
