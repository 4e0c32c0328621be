package io.tidemark.testkit;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.segment.DamagedSegment;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class LogRepairTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes().withSettings("tidemark.storage.scrub-interval = 1s");

  @Test
  void a_damaged_log_is_refilled_from_another_replica_without_client_errors() throws IOException {
    TIDEMARK.createTopic("orders", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "orders")) {
      InProcessNodes.await(numbers.write(50));
      TIDEMARK.awaitInSync("orders");
      int damaged = TIDEMARK.leader("orders", 0);
      TopicDescription topic = InProcessNodes.await(TIDEMARK.client().describeTopic("orders"));
      Path directory = LogCorruption.directoryOf(TIDEMARK, damaged);
      TIDEMARK.stop(damaged);
      LogCorruption.flipBit(directory, topic.topicId());

      TIDEMARK.restart(damaged);
      InProcessNodes.await(numbers.write(50));
      TIDEMARK.awaitInSync("orders");

      ReplicaDescription filled =
          InProcessNodes.await(TIDEMARK.client().admin().describeReplica(topic, 0, damaged));
      assertNull(filled.failure());
      assertEquals(100, filled.endOffset());
      numbers.assertAllStored();
    }
  }

  @Test
  void the_scrubber_detects_corruption_in_unread_data_and_the_replica_is_repaired()
      throws IOException {
    TIDEMARK.createTopic("events", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "events")) {
      InProcessNodes.await(numbers.write(50));
      TopicDescription topic = InProcessNodes.await(TIDEMARK.client().describeTopic("events"));
      int damaged = TIDEMARK.leader("events", 0);
      Path directory = LogCorruption.directoryOf(TIDEMARK, damaged);

      LogCorruption.flipBit(directory, topic.topicId());

      TIDEMARK.awaitOtherLeader("events", 0, damaged);
      TIDEMARK.awaitInSync("events");
      numbers.assertAllStored();
    }
  }

  @Test
  void a_leader_with_a_corrupt_record_gives_up_leadership_and_rejoins_the_isr_without_data_loss()
      throws IOException {
    InProcessNodes.await(TIDEMARK.client().createTopic("sales", 1, 2, Map.of()));
    TIDEMARK.awaitInSync("sales");
    try (Numbers numbers = new Numbers(TIDEMARK, "sales")) {
      InProcessNodes.await(numbers.write(50));
      TopicDescription topic = InProcessNodes.await(TIDEMARK.client().describeTopic("sales"));
      int damaged = TIDEMARK.leader("sales", 0);
      Path directory = LogCorruption.directoryOf(TIDEMARK, damaged);
      TIDEMARK.stop(damaged);
      int other = TIDEMARK.awaitOtherLeader("sales", 0, damaged);
      TIDEMARK.restart(damaged);
      TIDEMARK.awaitInSync("sales");
      TIDEMARK.stop(other);
      assertEquals(damaged, TIDEMARK.awaitOtherLeader("sales", 0, other));
      TIDEMARK.restart(other);
      TIDEMARK.awaitInSync("sales");
      LogCorruption.flipBit(directory, topic.topicId());

      numbers.assertAllStored();

      assertEquals(other, TIDEMARK.awaitOtherLeader("sales", 0, damaged));
      TIDEMARK.awaitInSync("sales");
      numbers.assertAllStored();
    }
  }

  @Test
  void a_leader_that_loses_the_segments_of_a_compacted_topic_copies_them_from_another_replica()
      throws IOException {
    TIDEMARK.createTopic(
        "prices", 1, Map.of("cleanup-policy", "compact", "max.compaction.lag.ms", "2000"));
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    for (String price : List.of("a1", "b1", "a2", "c1", "b2")) {
      InProcessNodes.await(
          producer.send(new ProducerRecord<>("prices", 0, price.substring(0, 1), price)));
    }
    InProcessNodes.await(producer.close());
    awaitPrices();
    int damaged = TIDEMARK.leader("prices", 0);
    Path directory = LogCorruption.directoryOf(TIDEMARK, damaged);
    UUID id = InProcessNodes.await(TIDEMARK.client().describeTopic("prices")).topicId();

    for (Path file :
        DamagedSegment.listFiles(directory.resolve("journal/" + id + "-0%40" + damaged))) {
      Files.deleteIfExists(file);
    }

    TIDEMARK.awaitOtherLeader("prices", 0, damaged);
    TIDEMARK.awaitInSync("prices");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> DurableFiles.list(directory.resolve("aside")).isEmpty());
    PartitionReader copy =
        InProcessNodes.await(TIDEMARK.client().replicaReader("prices", 0, damaged));
    List<Long> offsets = new ArrayList<>();
    InProcessNodes.await(
        copy.source(0, 5).runForeach(it -> offsets.add(it.offset()), TIDEMARK.system()));
    copy.stop();
    assertTrue(offsets.containsAll(List.of(2L, 3L, 4L)), offsets::toString);
    awaitPrices();
  }

  private static void awaitPrices() {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> TIDEMARK.read("prices", Deserializer.string(), IsolationLevel.READ_UNCOMMITTED),
            List.of("a2", "c1", "b2")::equals);
  }
}
