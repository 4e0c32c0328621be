package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.StorageException;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The examples of docs/topics.md and docs/operating.md. */
class OperatingExamplesTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private ActorSystem<Void> system;
  private TidemarkClient tidemark;

  @BeforeEach
  void useTheClient() {
    system = TIDEMARK.system();
    tidemark = TIDEMARK.client();
  }

  // docs: run
  static void run(Config config) {
    Tidemark.checkSettings(config);
    boolean wasDowned = true;
    while (wasDowned) {
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
      try {
        startShop(system, Tidemark.get(system));
        system.getWhenTerminated().toCompletableFuture().join();
      } finally {
        system.terminate();
      }
      wasDowned =
          CoordinatedShutdown.get(system)
              .getShutdownReason()
              .filter(CoordinatedShutdown.clusterDowningReason()::equals)
              .isPresent();
    }
  }

  // docs: end

  private static final BlockingQueue<ActorSystem<Void>> STARTED = new LinkedBlockingQueue<>();

  private static void startShop(ActorSystem<Void> system, Tidemark node) {
    assertEquals(1, node.brokerId());
    STARTED.add(system);
  }

  private static Config settings(Path directory) {
    int port = FreePorts.find(1).get(0);
    return ConfigFactory.parseMap(
            Map.of(
                "akka.remote.artery.canonical.hostname",
                "127.0.0.1",
                "akka.remote.artery.canonical.port",
                port,
                "tidemark.broker.id",
                1,
                "tidemark.controller.voters",
                List.of("127.0.0.1:" + port),
                "tidemark.storage.directory",
                directory.toString()))
        .withFallback(ConfigFactory.load("tidemark-node"));
  }

  @Test
  @Tag("long")
  void a_node_that_was_downed_starts_again_in_the_same_process(@TempDir Path dir) {
    CompletableFuture<Void> ended = CompletableFuture.runAsync(() -> run(settings(dir)));

    CoordinatedShutdown.get(next(STARTED)).runAll(CoordinatedShutdown.clusterDowningReason());
    next(STARTED).terminate();

    InProcessNodes.await(ended);
  }

  @Test
  @Tag("long")
  void a_node_without_a_usable_directory_does_not_start(@TempDir Path dir) throws Exception {
    Config settings = settings(Files.createFile(dir.resolve("a-file")));

    StorageException failure = assertThrows(StorageException.class, () -> run(settings));

    assertTrue(failure.getMessage().contains("tidemark.storage.directory"), failure.getMessage());
  }

  @Test
  @Tag("long")
  void resetting_a_group_changes_its_lag() {
    TIDEMARK.createTopic("cups", 1);
    Producer<String, String> cups =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.string(), Serializer.string()));
    IntStream.range(0, 5)
        .forEach(i -> InProcessNodes.await(cups.send(new ProducerRecord<>("cups", "tea", "" + i))));

    TopicPartition partition = new TopicPartition("cups", 0);
    long offset = 4;
    // docs: reset
    CompletionStage<Done> reset =
        tidemark.admin().setGroupOffsets("billing", Map.of(partition, offset));
    // docs: end
    InProcessNodes.await(reset);
    // docs: lag
    CompletionStage<Long> lag =
        tidemark.admin().describeGroup("billing").thenApply(GroupDescription::lag);
    // docs: end
    assertEquals(1, InProcessNodes.await(lag));

    InProcessNodes.await(tidemark.admin().setGroupOffsets("billing", Map.of(partition, 2L)));
    GroupDescription group = InProcessNodes.await(tidemark.admin().describeGroup("billing"));
    assertEquals(List.of(partition), List.copyOf(group.partitions().keySet()));
    var progress = group.partitions().get(partition);
    assertEquals(
        List.of(2L, 5L, 3L), List.of(progress.committed(), progress.latest(), progress.lag()));
  }

  @Test
  void offsets_of_a_partition_that_does_not_exist_are_rejected() {
    TIDEMARK.createTopic("saucers", 1);
    Map<TopicPartition, Long> offsets = Map.of(new TopicPartition("saucers", 1), 0L);

    CompletionException failure =
        assertThrows(
            CompletionException.class,
            () -> InProcessNodes.await(tidemark.admin().setGroupOffsets("billing", offsets)));

    assertThat(failure.getCause().getMessage())
        .contains("partition 1 does not exist; the topic has only 1");
  }

  @Test
  void the_example_creates_a_topic_with_retention_and_deletes_records() {
    int partitions = 12;
    int replicas = 1;
    // docs: retention
    CompletionStage<UUID> created =
        tidemark.createTopic(
            "clicks",
            partitions,
            replicas,
            Map.of("retention-time", "7 d", "retention-bytes", "10 GiB"));
    // docs: end
    InProcessNodes.await(created);
    TIDEMARK.awaitInSync("clicks");
    // docs: delete
    CompletionStage<Long> firstKept = tidemark.admin().deleteRecords("clicks", 0, -1);
    // docs: end
    assertEquals(0, InProcessNodes.await(firstKept));
  }

  private static <T> T next(BlockingQueue<T> queue) {
    return InProcessNodes.await(
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return queue.take();
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
            }));
  }
}
