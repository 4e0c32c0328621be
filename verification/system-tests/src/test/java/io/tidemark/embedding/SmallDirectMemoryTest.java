package io.tidemark.embedding;

import static io.tidemark.embedding.HostApplication.result;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Buildpacks give a JVM only 10 MB of direct memory. */
@Tag("long")
@Tag("hosts")
class SmallDirectMemoryTest {
  private static final int RECORDS = 100;
  private static final String DONE = "All records were read. Direct memory in KiB: ";

  /** Writes records of 1 MB to a topic of its own with three replicas, and reads them back. */
  static final class Application {
    public static void main(String[] args) throws IOException {
      try {
        writeAndRead(HostApplication.start(args[0]), args[1]);
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .forEach(pool -> System.out.println(DONE + (pool.getMemoryUsed() >> 10)));
        System.in.readAllBytes();
      } catch (RuntimeException e) {
        e.printStackTrace();
      } finally {
        Runtime.getRuntime().halt(1);
      }
    }

    private static void writeAndRead(ActorSystem<Void> system, String topic) {
      result(Tidemark.get(system).whenReady());
      TidemarkClient client = Tidemark.get(system).client();
      result(client.ensureTopic(NewTopic.of(topic, 1, 3)));
      var producer =
          Producer.create(
              ProducerSettings.create(client, Serializer.string(), Serializer.string()));
      String value = "x".repeat(1_000_000);
      result(
          Source.range(1, RECORDS)
              .mapAsync(4, it -> producer.send(new ProducerRecord<>(topic, "key-" + it, value)))
              .run(system));
      result(
          Consumer.plainSource(
                  ConsumerSettings.create(client, Deserializer.string(), Deserializer.string()),
                  Subscriptions.assignmentFromEarliest(new TopicPartition(topic, 0)))
              .filter(record -> value.equals(record.value()))
              .drop(RECORDS - 1)
              .runWith(Sink.head(), system));
    }
  }

  @Test
  void three_nodes_replicate_1_mb_records_with_only_10_mb_of_direct_memory(@TempDir Path directory)
      throws IOException {
    List<Integer> ports = FreePorts.find(3);
    Path log = directory.resolve("output");
    List<String> options =
        List.of("-Xmx512m", "-XX:MaxDirectMemorySize=10M", "-Dakka.fail-mixed-versions=off");
    List<Process> nodes = new ArrayList<>();
    try {
      for (int index = 0; index < ports.size(); index++) {
        String settings = HostApplication.node(index, ports, directory);
        nodes.add(
            JavaCommand.of(options, Application.class, settings, "topic-" + index)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start());
      }
      Awaitility.await()
          .atMost(Duration.ofMinutes(5))
          .until(() -> finished(log).size() == 3 || !nodes.stream().allMatch(Process::isAlive));

      assertThat(Files.readString(log)).doesNotContain("OutOfMemoryError");
      assertThat(finished(log)).as(Files.readString(log)).hasSize(3);
      finished(log).forEach(System.out::println);
    } finally {
      nodes.forEach(it -> it.destroyForcibly().onExit().join());
    }
  }

  private static List<String> finished(Path log) throws IOException {
    return Files.readAllLines(log).stream().filter(line -> line.startsWith(DONE)).toList();
  }
}
