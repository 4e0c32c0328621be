package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.stream.javadsl.Sink;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.serialization.Deserializer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A plain source with the default settings, whose log begins at offset 3 and later at 6. */
class LostPositionsTest {
  private static final long LATER_LOG_START = 6;

  private final ActorTestKit kit = ActorTestKit.create("client", FakeBroker.config(""));
  private final ScriptedBroker broker = new ScriptedBroker(kit.system());
  private final TidemarkClient client =
      TidemarkClient.connectByRemoting(kit.system(), List.of(broker.address()));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private Optional<FetchResponse> respondWithRecord(FetchRequest request) {
    return Optional.of(
        FetchResponse.of(
                /* highWatermark= */ 100,
                /* logStartOffset= */ 0,
                ScriptedBroker.ID,
                broker.leaderEpoch)
            .withRecords(FetchedRecordsTest.batch(request.fetchOffset(), 1, broker.leaderEpoch)));
  }

  private Optional<FetchResponse> respondAfterRetention(FetchRequest request) {
    broker.offsets = position -> LATER_LOG_START;
    return request.fetchOffset() >= LATER_LOG_START
        ? respondWithRecord(request)
        : Optional.of(
            FetchResponse.failed(
                ErrorCode.OFFSET_OUT_OF_RANGE, ScriptedBroker.ID, broker.leaderEpoch));
  }

  private List<Long> firstTwoOffsets() throws Exception {
    return Consumer.plainSource(
            ConsumerSettings.create(client, Deserializer.bytes(), Deserializer.bytes()),
            Subscriptions.assignmentFromEarliest(new TopicPartition(ScriptedBroker.TOPIC, 0)))
        .map(ConsumerRecord::offset)
        .take(2)
        .runWith(Sink.seq(), kit.system())
        .toCompletableFuture()
        .get(1, TimeUnit.MINUTES);
  }

  @Test
  void a_source_fails_if_retention_overtakes_it() {
    broker.fetches =
        it -> it.fetchOffset() == 3 ? respondWithRecord(it) : respondAfterRetention(it);

    assertThatThrownBy(this::firstTwoOffsets)
        .hasCauseInstanceOf(OffsetOutOfRangeException.class)
        .hasMessageContainingAll(
            "orders-0 at offset 4", "before offset 6", "offset-reset = earliest");
  }

  @Test
  void a_source_begins_at_the_new_log_start_if_retention_precedes_its_first_fetch()
      throws Exception {
    broker.fetches = this::respondAfterRetention;

    assertThat(firstTwoOffsets()).containsExactly(6L, 7L);
  }
}
