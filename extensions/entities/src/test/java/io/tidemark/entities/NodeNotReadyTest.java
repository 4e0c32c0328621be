package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a request's timeout says on a node that has a wrong port among its voters. */
@Tag("long")
class NodeNotReadyTest {
  private static ActorSystem<Void> system;
  private static TidemarkClient client;

  record Add(long amount) implements Command<Long, Long> {}

  @BeforeAll
  static void startNode(@TempDir Path directory) {
    Config config =
        ConfigFactory.parseString(
                """
                include classpath("tidemark-node.conf")
                akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                tidemark.broker.id = 1
                tidemark.controller.voters = ["127.0.0.1:1"]
                tidemark.client.api-timeout = 1 s
                tidemark.producer.delivery-timeout = 1 s
                """)
            .withFallback(
                ConfigFactory.parseMap(Map.of("tidemark.storage.directory", directory.toString())));
    system = ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
    client = Tidemark.get(system).client();
  }

  @AfterAll
  static void stopNode() {
    SharedNode.result(Tidemark.get(system).stop());
  }

  @Test
  void a_metadata_request_says_why_the_node_is_not_ready() {
    assertFailureNamesTheVoters(client.describeCluster());
  }

  @Test
  void a_send_says_why_the_node_is_not_ready() {
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));

    assertFailureNamesTheVoters(producer.send(new ProducerRecord<>("orders", "anna", "tea")));
  }

  @Test
  void a_read_says_why_the_node_is_not_ready() {
    assertFailureNamesTheVoters(client.reader("orders", 0).thenCompose(reader -> reader.latest()));
  }

  @Test
  void a_command_to_a_state_machine_says_why_the_node_is_not_ready() {
    MachineType<Add, Long> counter =
        MachineType.<Add, Long>of("counter", 0L)
            .onCommand(
                Add.class,
                (total, command, effects) -> effects.persist(command).thenReply(sum -> sum))
            .onEvent(Add.class, (total, event) -> total + event.amount());
    var invoices = Machines.get(system).init(counter).refFor("invoices");

    assertFailureNamesTheVoters(invoices.withTimeout(Duration.ofSeconds(1)).ask(new Add(1)));
  }

  private static void assertFailureNamesTheVoters(CompletionStage<?> request) {
    assertThat(request)
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withMessageContainingAll("this node is not ready", "the voters [127.0.0.1:1]");
  }
}
