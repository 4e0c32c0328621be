package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionEvent;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Actors whose fetches are parked at a leader that fails. */
@Tag("long")
class IdleConsumerFailoverTest {
  private static final String TOPIC = "orders";

  /** Each node leads some of the partitions. */
  private static final int PARTITIONS = 6;

  private static final String CAUGHT_UP = "caught up";

  @RegisterExtension
  private final TidemarkTestKit tidemark = TidemarkTestKit.threeNodes().withNetworkFaults();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void idle_actors_get_the_records_of_new_leaders_after_a_crash_or_a_network_partition(
      boolean crashes) {
    TidemarkClient client = tidemark.client();
    await(client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS)));
    TestProbe<String> probe = TestProbe.create(tidemark.system());
    for (int i = 0; i < PARTITIONS; i++) {
      tidemark.system().systemActorOf(reporting(i, probe), "reader-" + i, Props.empty());
      probe.expectMessage(CAUGHT_UP);
    }
    awaitParkedFetches();

    if (crashes) {
      tidemark.kill(1);
    } else {
      tidemark.isolate(1);
    }
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    for (int i = 0; i < PARTITIONS; i++) {
      producer.send(new ProducerRecord<>(TOPIC, i, "key", "order-" + i));
    }
    await(producer.flush());

    assertThat(probe.receiveSeveralMessages(PARTITIONS))
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, PARTITIONS).mapToObj(i -> "order-" + i).toList());
  }

  private Behavior<PartitionEvent<String, String>> reporting(
      int partition, TestProbe<String> probe) {
    return ActorConsumer.consume(
        ConsumerSettings.create(tidemark.client(), Deserializer.string(), Deserializer.string()),
        new TopicPartition(TOPIC, partition),
        StartPosition.BEGINNING,
        event -> event,
        Behaviors.receiveMessage(
            event -> {
              switch (event) {
                case PartitionEvent.Received<String, String> received -> {
                  probe.ref().tell(received.record().value());
                  received.requestNext();
                }
                case PartitionEvent.CaughtUp<String, String> _ -> probe.ref().tell(CAUGHT_UP);
                case PartitionEvent.PositionLost<String, String> lost ->
                    probe.ref().tell(lost.reason().name());
              }
              return Behaviors.same();
            }));
  }

  /** Lets two fetches wait in vain, while the actors park their fetches after only one. */
  private void awaitParkedFetches() {
    PartitionReader reader = await(tidemark.client().reader(TOPIC, 0));
    await(reader.fetch(0));
    await(reader.fetch(0));
    reader.stop();
  }
}
