package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import akka.actor.ExtendedActorSystem;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Table;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An application that connects and stops many clients must not accumulate actors or sockets. */
@Tag("long")
class ClientStopTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  /**
   * Skips the streams of Akka remoting, which opens its connections on demand. They belong to the
   * test kit's own client in the same actor system, whereas the tested client uses the client port.
   */
  private static final Pattern ACTOR_NAME = Pattern.compile("-> (?!remote-\\d)\\S+");

  private static final ProducerRecord<String, String> RECORD =
      new ProducerRecord<>("orders", "key", "value");

  @Test
  void a_stopped_client_leaves_no_actors_and_no_connections() throws IOException {
    assumeTrue(Files.exists(Path.of("/proc/net/tcp")), "only Linux lists its sockets in /proc");
    TIDEMARK.createTopic("orders", 1);
    List<String> actorsBefore = actors();
    List<String> connectionsBefore = connections();
    TidemarkClient client = TidemarkClient.connect(TIDEMARK.system(), TIDEMARK.addresses());
    var writing = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    Producer<String, String> producer = Producer.create(writing);
    await(producer.send(RECORD));
    await(
        Producer.create(writing.withTransactionalId("early"))
            .transact(transaction -> transaction.send(RECORD)));
    startReading(client);
    assertThat(actors()).hasSizeGreaterThan(actorsBefore.size());
    assertThat(connections()).hasSizeGreaterThan(connectionsBefore.size());

    await(client.stop());
    // Using a stopped client must not start anything again.
    producer.send(RECORD);
    Producer.create(writing).send(RECORD);
    Producer.create(writing.withTransactionalId("late"))
        .transact(transaction -> transaction.send(RECORD));
    client.describeCluster();

    Awaitility.await()
        .atMost(Duration.ofSeconds(15))
        .untilAsserted(
            () -> {
              assertThat(connections()).isSubsetOf(connectionsBefore);
              assertThat(actors()).isSubsetOf(actorsBefore);
            });
  }

  private static void startReading(TidemarkClient client) {
    var reading = ConsumerSettings.create(client, Deserializer.string(), Deserializer.string());
    await(Table.of(reading, "orders").caughtUp());
    await(await(client.reader("orders", 0)).latest());
    for (var source :
        List.of(
            Consumer.plainSource(
                reading, Subscriptions.assignmentFromEarliest(new TopicPartition("orders", 0))),
            Consumer.committableSource(
                reading.withGroupId("billing"), Subscriptions.topics("orders")))) {
      CompletableFuture<Object> first = new CompletableFuture<>();
      source.runForeach(first::complete, TIDEMARK.system());
      await(first);
    }
  }

  private static List<String> actors() {
    String tree = ((ExtendedActorSystem) TIDEMARK.system().classicSystem()).printTree();
    return ACTOR_NAME.matcher(tree).results().map(MatchResult::group).toList();
  }

  /** Returns the local addresses of the established connections to the node's client port. */
  private static List<String> connections() throws IOException {
    int port = Integer.parseInt(TIDEMARK.addresses().get(0).split(":")[1]);
    String establishedToPort = String.format(Locale.ROOT, ":%04X 01 ", port);
    List<String> sockets = new ArrayList<>();
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      if (Files.exists(table)) {
        sockets.addAll(Files.readAllLines(table));
      }
    }
    return sockets.stream()
        .filter(line -> line.contains(establishedToPort))
        .map(line -> line.trim().split(" +")[1])
        .toList();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
