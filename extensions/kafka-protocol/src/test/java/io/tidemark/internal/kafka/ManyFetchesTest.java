package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class ManyFetchesTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final int RECORD_BYTES = 500_000;
  private static final int LONGEST_WAIT_MS = 30_000;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings("tidemark { kafka.port = %s, memory = 16 MiB }".formatted(PORT));

  @BeforeAll
  static void write() throws Exception {
    KIT.createTopic("orders", 2);
    try (var producer = Clients.producer(PORT)) {
      for (int i = 0; i < 2; i++) {
        producer.send(new ProducerRecord<>("orders", i, "k", "x".repeat(RECORD_BYTES))).get();
      }
    }
  }

  /** Returns the bytes of the first partition. */
  private static int fetch(FetchRequestData request) throws IOException {
    var partitions =
        IntStream.range(0, 2)
            .mapToObj(
                i ->
                    new FetchRequestData.FetchPartition()
                        .setPartition(i)
                        .setPartitionMaxBytes(1 << 20))
            .toList();
    request.setTopics(
        List.of(new FetchRequestData.FetchTopic().setTopic("orders").setPartitions(partitions)));
    FetchResponseData response =
        ThreeBrokers.sendRequest(new Node(1, "127.0.0.1", PORT), request, 12);
    return response.responses().get(0).partitions().get(0).records().sizeInBytes();
  }

  @Test
  void fetches_waiting_for_min_bytes_return_early_when_their_records_exceed_the_memory_limit()
      throws Exception {
    var threads = Executors.newCachedThreadPool();
    var completedFetches = new ExecutorCompletionService<Integer>(threads);
    for (int i = 0; i < 40; i++) {
      completedFetches.submit(
          () -> fetch(new FetchRequestData().setMinBytes(2 << 20).setMaxWaitMs(LONGEST_WAIT_MS)));
    }
    threads.shutdown();

    for (int i = 0; i < 20; i++) {
      var completedFetch = completedFetches.poll(LONGEST_WAIT_MS * 2 / 3, TimeUnit.MILLISECONDS);
      assertThat(completedFetch).as("answer " + i).isNotNull();
      assertThat(completedFetch.get()).as("answer " + i).isGreaterThan(RECORD_BYTES);
    }

    try (var producer = Clients.producer(PORT)) {
      producer.send(new ProducerRecord<>("orders", 0, "k", "x".repeat(2 * RECORD_BYTES))).get();
    }
    Awaitility.await()
        .atMost(1, TimeUnit.MINUTES)
        .until(() -> MemoryBudgetExtension.of(KIT.node(1)).usedBytes(MemoryCategory.REQUESTS) == 0);
  }

  @Test
  void a_fetch_with_max_bytes_0_returns_the_first_batch() throws IOException {
    assertThat(fetch(new FetchRequestData().setMaxBytes(0))).isGreaterThan(RECORD_BYTES);
  }
}
