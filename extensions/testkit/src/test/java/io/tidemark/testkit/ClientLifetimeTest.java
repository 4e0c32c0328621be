package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class ClientLifetimeTest {
  @RegisterExtension
  static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes().withSettings("tidemark.consumer.session-timeout = 5 minutes");

  private final Producer<String, String> producer =
      Producer.create(
          ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));

  /** Starts a member that commits nothing, and returns its first value. */
  private static String read(TidemarkClient client, ActorSystem<?> system, String topic) {
    var first = new CompletableFuture<String>();
    Consumer.plainSource(
            ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
                .withGroupId(topic),
            Subscriptions.topics(topic))
        .runForeach(it -> first.complete(it.value()), system);
    return await(first);
  }

  private void create(String topic) {
    TIDEMARK.createTopic(topic, 1);
    await(producer.send(new ProducerRecord<>(topic, "key", "tea")));
  }

  @Test
  void an_external_consumer_leaves_its_group_during_coordinated_shutdown() {
    create("stopped");
    var config =
        ConfigFactory.parseString(
            "akka.actor.provider = local, tidemark.consumer.session-timeout = 5 minutes");
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "outside", ConfigFactory.load(config));
    try {
      read(TidemarkClient.connect(system, TIDEMARK.addresses()), system, "stopped");
    } finally {
      await(CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.unknownReason()));
    }

    assertEquals("tea", read(TIDEMARK.client(), TIDEMARK.system(), "stopped"));
  }

  @Test
  void a_consumer_on_a_crashed_node_is_removed_from_its_group_before_the_session_timeout() {
    create("killed");
    read(Tidemark.get(TIDEMARK.node(2)).client(), TIDEMARK.node(2), "killed");

    TIDEMARK.kill(2);

    assertEquals("tea", read(TIDEMARK.client(), TIDEMARK.system(), "killed"));
    TIDEMARK.restart(2);
    TIDEMARK.awaitReady(2);
  }

  @Test
  void a_running_producer_uses_added_partitions() {
    create("grown");
    await(TIDEMARK.client().admin().createPartitions("grown", 2, List.of()));
    assertEquals(
        1, await(producer.send(new ProducerRecord<>("grown", 1, "key", "tea"))).partition());

    await(TIDEMARK.client().admin().createPartitions("grown", 4, List.of()));

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                await(
                            producer.send(
                                new ProducerRecord<>("grown", UUID.randomUUID().toString(), "tea")))
                        .partition()
                    >= 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"committer", "transactions"})
  void a_cancelled_stream_does_not_wait_for_the_commit_of_a_dropped_record(String kind) {
    create(kind);
    await(producer.send(new ProducerRecord<>(kind, "key", "milk")));
    var client = TIDEMARK.client();
    var reading =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId(kind)
            .withDrainTimeout(Duration.ofMinutes(4));
    var writing = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    Source<?, Consumer.Control> stream =
        kind.equals("committer")
            ? Consumer.committableSource(reading, Subscriptions.topics(kind))
                .grouped(2)
                .map(both -> both.get(0).committableOffset())
                .via(Committer.flow(CommitterSettings.create(client).withMaxBatch(1)))
            : Transactional.source(reading, Subscriptions.topics(kind))
                .grouped(2)
                .map(both -> both.get(0).<String, String>produce(List.of()))
                .via(Transactional.flow(writing, kind));

    await(stream.to(Sink.head()).run(TIDEMARK.system()).isShutdown());

    assertEquals("milk", read(client, TIDEMARK.system(), kind));
  }
}
