package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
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
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of README.md: its settings are read from there, its code is compared with this. */
class EmbeddingExampleTest {
  private final BlockingQueue<String> brewed = new LinkedBlockingQueue<>();

  @TempDir private Path dir;

  private void brew(String customer, String order) {
    brewed.add(order + " for " + customer);
  }

  @Test
  void the_readme_s_example_writes_a_record_and_reads_it_back() throws Exception {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", settings());
    // README: begin
    TidemarkClient tidemark = Tidemark.get(system).client();
    tidemark.ensureTopic(NewTopic.of("orders", 1, 1)).toCompletableFuture().join();

    Producer<String, String> orders =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.string(), Serializer.string()));
    orders.send(new ProducerRecord<>("orders", "customer-7", "two cups of tea"));

    Consumer.plainSource(
            ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string()),
            Subscriptions.assignmentFromEarliest(new TopicPartition("orders", 0)))
        .runWith(Sink.foreach(order -> brew(order.key(), order.value())), system);
    // README: end
    assertEquals("two cups of tea for customer-7", brewed.poll(60, TimeUnit.SECONDS));
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  /** With a free port and a temporary directory. */
  private Config settings() throws IOException {
    String settings =
        first("```hocon\\R(.*?)```", Files.readString(Path.of("..", "README.md")))
            .replace("25520", "" + FreePorts.find(1).get(0))
            .replace("data/node-1", "\"" + dir.resolve("node-1") + "\"");
    return ConfigFactory.parseString(settings).withFallback(ConfigFactory.load()).resolve();
  }

  @Test
  void the_readme_shows_just_this_example() throws IOException {
    String source =
        Files.readString(
            Path.of("src/test/java").resolve(getClass().getName().replace('.', '/') + ".java"));
    String example = first("// README: begin\\R(.*?)[ ]*// README: end", source);

    String readme = Files.readString(Path.of("..", "README.md"));

    assertTrue(
        readme.contains(example.stripTrailing().stripIndent().strip()),
        "README.md does not hold the example of " + getClass().getSimpleName());
  }

  private static String first(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern, Pattern.DOTALL).matcher(text);
    assertTrue(matcher.find(), () -> "nothing matches " + pattern);
    return matcher.group(1);
  }
}
