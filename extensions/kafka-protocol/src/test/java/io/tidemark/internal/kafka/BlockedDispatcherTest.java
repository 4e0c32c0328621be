package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.pollValues;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.typed.DispatcherSelector;
import io.tidemark.client.TidemarkClient;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The application blocks Akka's dispatchers on all nodes. Clients elsewhere do not notice. */
@Tag("long")
@Timeout(120)
class BlockedDispatcherTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private static volatile boolean isReleased;

  @BeforeAll
  static void block() throws Exception {
    // Akka needs its default dispatcher until the node has joined the cluster.
    BROKERS.topic(3);
    for (int id : ThreeBrokers.IDS) {
      for (var which :
          List.of(DispatcherSelector.defaultDispatcher(), DispatcherSelector.blocking())) {
        Executor threads = BROKERS.kit().node(id).dispatchers().lookup(which);
        for (int i = 0; i < 200; i++) {
          threads.execute(BlockedDispatcherTest::awaitRelease);
        }
      }
    }
  }

  /** Not with a future: the pool would notice that, and add threads. */
  private static void awaitRelease() {
    while (!isReleased) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
    }
  }

  @AfterAll
  static void release() {
    isReleased = true;
  }

  @Test
  void a_transaction_commits_while_the_application_blocks_the_shared_dispatchers()
      throws Exception {
    String topic = BROKERS.topic(1);
    try (var producer = BROKERS.transactional(uniqueName())) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "v"));
      producer.commitTransaction();
    }

    assertEquals(List.of("v"), BROKERS.committedValues(topic));
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_group_consumes_and_commits_while_the_application_blocks_the_shared_dispatchers(
      String protocol) throws Exception {
    String topic = BROKERS.topicWithRecords(1, 1);
    String group = uniqueName();
    try (var consumer = BROKERS.consumer(group, protocol)) {
      consumer.subscribe(List.of(topic));
      pollValues(consumer, 1);
      consumer.commitSync();
    }

    assertEquals(1, BROKERS.committed(group, new TopicPartition(topic, 0)));
  }

  @Test
  void an_empty_fetch_returns_after_max_wait_while_the_application_blocks_the_shared_dispatchers()
      throws Exception {
    String topic = BROKERS.topic(1);
    var first = new FetchPartition().setPartitionMaxBytes(1_000);
    var fetch =
        new FetchRequestData()
            .setMaxWaitMs(10)
            .setMinBytes(1)
            .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(first))));

    FetchResponseData response =
        ThreeBrokers.sendRequest(
            BROKERS.describe(new TopicPartition(topic, 0)).leader(), fetch, 11);

    assertEquals(0, response.responses().get(0).partitions().get(0).errorCode());
  }

  @Test
  void admin_requests_succeed_while_the_application_blocks_the_shared_dispatchers()
      throws Exception {
    String topic = BROKERS.topicWithRecords(1, 2);
    var partition = new TopicPartition(topic, 0);
    var admin = BROKERS.admin();

    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
    assertFalse(admin.describeProducers(List.of(partition)).all().get().isEmpty());
    assertEquals(3, admin.describeLogDirs(ThreeBrokers.IDS).allDescriptions().get().size());
    assertEquals(3, admin.describeMetadataQuorum().quorumInfo().get().voters().size());
    admin.listTransactions().all().get();
    admin.deleteTopics(List.of(topic)).all().get();
  }

  @Test
  void repeated_compactions_complete_while_the_application_blocks_the_shared_dispatchers()
      throws Exception {
    String topic = BROKERS.topic(1, "cleanup.policy", "compact");
    var client = TidemarkClient.connect(BROKERS.kit().system(), BROKERS.kit().addresses());
    try (var producer = BROKERS.producer()) {
      for (int pass = 0; pass < 4; pass++) {
        producer.send(new ProducerRecord<>(topic, "k", "v")).get();
        client.admin().compact(topic).toCompletableFuture().get();
      }
    }
  }
}
