package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.common.Compression;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Reads an endless partition, whose records are so large that two of them exceed the budget. */
class SharedFetchMemoryTest {
  private static final int BUDGET_BYTES = 1 << 20;
  private static final int RECORD_BYTES = 600 << 10;
  private static final int BUFFERED_RESPONSES = 3;

  private final ActorTestKit kit =
      ActorTestKit.create(
          "client",
          FakeBroker.config(
              """
              tidemark.client.fetch-memory = 1 MiB
              """));
  private final ScriptedBroker broker = new ScriptedBroker(kit.system());
  private final TidemarkClient client =
      TidemarkClient.connectByRemoting(kit.system(), List.of(broker.address()));
  private final Map<Long, Integer> requestedBytesByOffset = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> stalled = new CompletableFuture<>();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void two_consumers_of_a_client_share_the_budget_and_a_stalled_one_does_not_starve_the_other()
      throws Exception {
    broker.fetches = this::respondWithOneRecord;
    FetchMemoryLimiter.Share observer = client.fetchMemory().openShare();
    observer.addResponse(/* lastOffset= */ 0, /* bytes= */ 1);
    consumerFrom(0).mapAsync(1, record -> stall()).run(kit.system());
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !observer.whenFetchAllowed().toCompletableFuture().isDone());
    observer.close();

    var offsets =
        consumerFrom(1_000).map(ConsumerRecord::offset).take(5).runWith(Sink.seq(), kit.system());

    assertThat(offsets.toCompletableFuture().get(1, TimeUnit.MINUTES))
        .containsExactly(1_000L, 1_001L, 1_002L, 1_003L, 1_004L);
    assertThat(requestedBytesByOffset.get(1_000L)).isEqualTo(BUDGET_BYTES / 2 / BUFFERED_RESPONSES);
  }

  private CompletableFuture<Object> stall() {
    stalled.complete(null);
    return new CompletableFuture<>();
  }

  private Source<ConsumerRecord<byte[], byte[]>, ?> consumerFrom(long offset) {
    return Consumer.plainSource(
        ConsumerSettings.create(client, Deserializer.bytes(), Deserializer.bytes()),
        Subscriptions.assignment(
            new TopicPartition(ScriptedBroker.TOPIC, 0), new StartPosition.At(offset, -1)));
  }

  private Optional<FetchResponse> respondWithOneRecord(FetchRequest request) {
    if (request.fetchOffset() == 1) {
      // If two records arrived before the first is taken, the consumer would stop fetching, and
      // then fall below the budget again.
      stalled.orTimeout(1, TimeUnit.MINUTES).join();
    }
    requestedBytesByOffset.put(request.fetchOffset(), request.maxBytes());
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, BUDGET_BYTES);
    batch.append(/* timestamp= */ 0, /* key= */ null, ByteBuffer.allocate(RECORD_BYTES), List.of());
    return Optional.of(
        FetchResponse.of(
                /* highWatermark= */ 1_000_000,
                /* logStartOffset= */ 0,
                ScriptedBroker.ID,
                broker.leaderEpoch)
            .withRecords(batch.build(request.fetchOffset(), broker.leaderEpoch)));
  }
}
