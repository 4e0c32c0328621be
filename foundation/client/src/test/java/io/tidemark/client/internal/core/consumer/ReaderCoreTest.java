package io.tidemark.client.internal.core.consumer;

import static io.tidemark.client.ClientFixtures.allInSync;
import static io.tidemark.client.ClientFixtures.readerOfBroker;
import static io.tidemark.client.ClientFixtures.readerOfLeader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReaderCoreTest {
  private static final long MS = 1_000_000;
  private static final UUID TOPIC = new UUID(7, 7);
  private static final int UNKNOWN_EPOCH = -1;
  private static final int MAX_BYTES = 100;
  private static final PartitionState BROKER_1_LEADS_EPOCH_3 = ledBy(1, 3);
  private final ReaderCore reader = readerOfLeader();

  private static PartitionState ledBy(int leader, int epoch) {
    List<Integer> all = List.of(1, 2);
    return allInSync(all, leader, epoch);
  }

  private static ReaderEffect.Send fetchIn(List<ReaderEffect> effects) {
    return (ReaderEffect.Send)
        effects.stream().filter(ReaderEffect.Send.class::isInstance).findFirst().orElseThrow();
  }

  private static FetchResponse responseWithHighWatermark(long highWatermark) {
    return FetchResponse.of(
        highWatermark, /* logStartOffset= */ 0, /* leaderId= */ 1, /* leaderEpoch= */ 3);
  }

  private void topicIsMissingAt(long now) {
    reader.handleMetadata(/* newTopicId= */ null, /* newState= */ null, now);
  }

  private static long offsetIn(List<ReaderEffect> effects) {
    return ((FetchRequest) fetchIn(effects).request()).fetchOffset();
  }

  @Test
  void a_reader_finds_the_leader_and_then_fetches_from_it() {
    List<ReaderEffect> requested =
        reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);

    List<ReaderEffect> sent = reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);

    assertEquals(List.of(new ReaderEffect.RequestMetadata(false)), requested);
    assertEquals(1, fetchIn(sent).broker());
    assertEquals(5, offsetIn(sent));
    assertEquals(3, fetchIn(sent).request().leaderEpoch());
  }

  @Test
  void a_duplicated_fetch_response_is_delivered_only_once() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();
    FetchResponse response = responseWithHighWatermark(5);

    assertEquals(
        List.of(new ReaderEffect.Deliver(response, 1)), reader.handleResponse(id, response, 2));
    assertTrue(reader.handleResponse(id, response, 3).isEmpty());
    assertTrue(reader.isIdle());
  }

  private static ByteBuffer batchAt(long offset) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 64);
    batch.append(0, null, ByteBuffer.allocate(1), List.of());
    return batch.build(offset, 3);
  }

  private static FetchResponse responseWith(ByteBuffer... batches) {
    return responseWithHighWatermark(9)
        .withRecords(
            RecordBatches.join(Stream.of(batches).map(each -> RecordBatch.at(each, 0)).toList()));
  }

  @Test
  void records_after_a_gap_are_not_delivered() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    List<ReaderEffect> emitted =
        reader.handleResponse(id, responseWith(batchAt(5), batchAt(6), batchAt(8)), 2);

    ReaderEffect.Deliver delivered = (ReaderEffect.Deliver) emitted.get(0);
    assertEquals(
        List.of(5L, 6L),
        RecordBatches.parse(delivered.response().records()).stream()
            .map(RecordBatch::baseOffset)
            .toList());
  }

  @Test
  void a_replica_that_skips_the_requested_offset_causes_a_storage_error() {
    ReaderCore replicaReader = readerOfBroker(1);
    replicaReader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(replicaReader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    List<ReaderEffect> emitted = replicaReader.handleResponse(id, responseWith(batchAt(6)), 2);

    assertEquals(List.of(new ReaderEffect.Rejected(ErrorCode.KAFKA_STORAGE_ERROR)), emitted);
  }

  @Test
  void after_a_leader_change_the_fetch_is_resent_at_once_and_the_old_leaders_response_is_ignored() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long old = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    ReaderEffect.Send repeatedFetch =
        fetchIn(reader.handleMetadata(TOPIC, ledBy(/* leader= */ 2, /* epoch= */ 4), 2));

    assertEquals(2, repeatedFetch.broker());
    assertTrue(reader.handleResponse(old, responseWithHighWatermark(5), 3).isEmpty());
  }

  @Test
  void a_not_leader_error_makes_the_reader_look_up_the_leader_and_retry() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();
    FetchResponse moved = FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, 2, 4);

    List<ReaderEffect> after = reader.handleResponse(id, moved, 300 * MS);

    assertEquals(List.of(new ReaderEffect.RequestMetadata(false)), after);
    assertEquals(1, fetchIn(reader.handleTimePassed(350 * MS)).broker());
  }

  @Test
  void a_reader_that_gets_prompt_responses_does_not_refresh_its_topic_metadata() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    for (long now = 40 * MS; now < 1_000 * MS; now += 40 * MS) {
      assertEquals(List.of(), reader.handleTimePassed(now));
      reader.handleResponse(id, responseWith(batchAt(5)), now);
      id = fetchIn(reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, now)).requestId();
    }
  }

  @Test
  void a_late_response_makes_the_reader_look_for_a_new_leader_repeatedly() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();
    reader.handleResponse(id, responseWith(batchAt(5)), 2);
    reader.read(/* offset= */ 6, UNKNOWN_EPOCH, MAX_BYTES, 1_000 * MS);
    assertEquals(List.of(), reader.handleTimePassed(1_050 * MS));

    assertEquals(
        List.of(new ReaderEffect.RequestMetadata(true)), reader.handleTimePassed(1_100 * MS));
    assertEquals(List.of(), reader.handleTimePassed(1_250 * MS));
    assertEquals(
        List.of(new ReaderEffect.RequestMetadata(true)), reader.handleTimePassed(1_300 * MS));
  }

  @Test
  void
      cancelling_and_repeating_a_read_does_not_delay_the_metadata_refresh_for_an_unresponsive_leader() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);
    reader.cancelRead();
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, 200 * MS);

    assertEquals(
        List.of(new ReaderEffect.RequestMetadata(true)), reader.handleTimePassed(250 * MS));
  }

  @Test
  void a_storage_error_makes_the_reader_refresh_a_stale_isr_and_try_another_replica() {
    PartitionState alone =
        new PartitionState(
            /* replicas= */ List.of(1, 2),
            /* isr= */ List.of(1),
            /* elr= */ List.of(),
            /* leader= */ 1,
            /* leaderEpoch= */ 3,
            /* partitionEpoch= */ 2,
            /* recovering= */ false);
    FetchResponse lost = FetchResponse.failed(ErrorCode.KAFKA_STORAGE_ERROR, 1, 3);
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    reader.handleResponse(
        fetchIn(reader.handleMetadata(TOPIC, alone, 1)).requestId(), responseWith(batchAt(5)), 2);
    long first =
        fetchIn(reader.read(/* offset= */ 6, UNKNOWN_EPOCH, MAX_BYTES, 1_000 * MS)).requestId();

    assertEquals(
        List.of(new ReaderEffect.RequestMetadata(false)),
        reader.handleResponse(first, lost, 1_001 * MS));
    long second =
        fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1_060 * MS)).requestId();

    assertEquals(2, fetchIn(reader.handleResponse(second, lost, 1_061 * MS)).broker());
  }

  @Test
  void an_out_of_range_offset_is_reported_and_not_reset() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    List<ReaderEffect> emitted =
        reader.handleResponse(id, FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 1, 3), 2);

    assertEquals(List.of(new ReaderEffect.OutOfRange(5)), emitted);
  }

  @Test
  void an_unanswered_request_is_retried() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);

    List<ReaderEffect> after = reader.handleTimePassed(3_000 * MS);

    assertEquals(5, offsetIn(after));
  }

  @Test
  void a_latest_offset_request_is_retried_until_the_leader_can_answer_it() {
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 0);
    ReaderEffect.Send first = (ReaderEffect.Send) reader.listOffset(Position.LATEST, -1, 1).get(0);
    CurrentLeader leader = new CurrentLeader(1, 3);
    reader.handleResponse(
        first.requestId(),
        new ListOffsetsResponse(ErrorCode.OFFSET_NOT_AVAILABLE, -1, -1, leader),
        2);

    ReaderEffect.Send second =
        (ReaderEffect.Send)
            reader.handleTimePassed(60 * MS).stream()
                .filter(ReaderEffect.Send.class::isInstance)
                .findFirst()
                .orElseThrow();

    assertEquals(
        List.of(new ReaderEffect.DeliverOffset(9)),
        reader.handleResponse(
            second.requestId(), new ListOffsetsResponse(ErrorCode.NONE, 9, -1, leader), 61 * MS));
  }

  @Test
  void a_disk_error_on_the_only_readable_replica_is_reported_and_not_retried() {
    ReaderCore replicaReader = readerOfBroker(1);
    replicaReader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(replicaReader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();

    List<ReaderEffect> emitted =
        replicaReader.handleResponse(
            id, FetchResponse.failed(ErrorCode.KAFKA_STORAGE_ERROR, 1, 3), 2);

    assertEquals(List.of(new ReaderEffect.Rejected(ErrorCode.KAFKA_STORAGE_ERROR)), emitted);
    assertTrue(replicaReader.isIdle());
  }

  private List<ReaderEffect.ReportError> errorsToReport(long now) {
    return reader.handleTimePassed(now).stream()
        .filter(ReaderEffect.ReportError.class::isInstance)
        .map(ReaderEffect.ReportError.class::cast)
        .toList();
  }

  @Test
  void a_slow_request_causes_one_warning_with_the_reason() {
    reader.listOffset(Position.LATEST, -1, 0);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, reader.lastFailure().error());
    assertTrue(errorsToReport(4_900 * MS).isEmpty());
    topicIsMissingAt(4_950 * MS);

    List<ReaderEffect.ReportError> emitted = errorsToReport(5_000 * MS);

    assertEquals(1, emitted.size());
    assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, emitted.get(0).lastFailure().error());
    assertTrue(errorsToReport(20_000 * MS).isEmpty());
  }

  @Test
  void the_next_outage_after_a_response_causes_a_new_warning() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    assertEquals(1, errorsToReport(5_000 * MS).size());
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 5_001 * MS)).requestId();
    reader.handleResponse(id, responseWithHighWatermark(5), 5_002 * MS);
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, 6_000 * MS);

    assertTrue(errorsToReport(10_900 * MS).isEmpty());
    assertEquals(1, errorsToReport(11_100 * MS).size());
  }

  @Test
  void offset_lookups_go_to_the_leader_even_when_reading_from_a_follower() {
    ReaderCore follower = readerOfBroker(2);
    follower.listOffset(Position.LATEST, -1, 0);

    List<ReaderEffect> sent = follower.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);

    ReaderEffect.Send requested = assertInstanceOf(ReaderEffect.Send.class, sent.get(0));
    assertEquals(1, requested.broker());
  }

  @Test
  void a_reader_sends_no_request_to_a_broker_without_a_replica() {
    ReaderCore other = readerOfBroker(9);
    other.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);

    List<ReaderEffect> sent = other.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);

    assertTrue(sent.stream().noneMatch(ReaderEffect.Send.class::isInstance), sent::toString);
    assertTrue(other.lastFailure().reason().contains("broker 9"), other.lastFailure().reason());
  }

  @Test
  void a_cancelled_read_does_not_affect_the_next_read() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long id = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();
    reader.cancelRead();
    assertTrue(reader.isIdle());

    reader.read(/* offset= */ 7, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 2);

    assertTrue(reader.handleResponse(id, responseWithHighWatermark(5), 3).isEmpty());
  }

  @Test
  void a_reader_does_not_fetch_from_a_leader_older_than_the_last_read_epoch() {
    reader.read(/* offset= */ 20, /* lastEpoch= */ 4, MAX_BYTES, /* now= */ 0);

    List<ReaderEffect> old = reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 300 * MS);
    List<ReaderEffect> current =
        reader.handleMetadata(TOPIC, ledBy(/* leader= */ 2, /* epoch= */ 4), 600 * MS);

    assertEquals(List.of(new ReaderEffect.RequestMetadata(false)), old);
    assertEquals(2, fetchIn(current).broker());
  }

  @Test
  void an_offset_lookup_waits_for_another_lookup_of_the_leader_if_the_client_has_newer_metadata() {
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 0);
    reader.markMetadataOutdated();

    assertThat(reader.listOffset(Position.LATEST, -1, 1))
        .containsExactly(new ReaderEffect.RequestMetadata(false));
    assertEquals(
        2,
        fetchIn(reader.handleMetadata(TOPIC, ledBy(/* leader= */ 2, /* epoch= */ 4), 2)).broker());
  }

  @Test
  void out_of_range_counts_only_after_another_lookup_if_the_client_has_newer_metadata() {
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 0);
    reader.markMetadataOutdated();
    long id = fetchIn(reader.read(/* offset= */ 20, UNKNOWN_EPOCH, MAX_BYTES, 1)).requestId();
    FetchResponse gone = FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 1, 3);

    assertThat(reader.handleResponse(id, gone, 2))
        .hasOnlyElementsOfType(ReaderEffect.RequestMetadata.class);

    var retry = fetchIn(reader.handleMetadata(TOPIC, ledBy(/* leader= */ 2, /* epoch= */ 4), 3));
    assertEquals(2, retry.broker());
    assertThat(reader.handleResponse(retry.requestId(), gone, 4))
        .containsExactly(new ReaderEffect.OutOfRange(20));
  }

  @Test
  void reading_a_nonexistent_partition_fails_after_30_seconds() {
    reader.read(/* offset= */ 0, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    topicIsMissingAt(1);

    assertTrue(
        reader.handleTimePassed(29_000 * MS).stream()
            .noneMatch(ReaderEffect.Rejected.class::isInstance));
    assertEquals(
        List.of(new ReaderEffect.Rejected(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)),
        reader.handleTimePassed(30_001 * MS));
  }

  @Test
  void a_fetch_response_that_arrives_after_the_fetch_was_retried_is_delivered() {
    reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, /* now= */ 0);
    long first = fetchIn(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1)).requestId();
    assertEquals(5, offsetIn(reader.handleTimePassed(3_000 * MS)));
    FetchResponse response = responseWithHighWatermark(5);

    assertEquals(
        List.of(new ReaderEffect.Deliver(response, 1)),
        reader.handleResponse(first, response, 4_000 * MS));
  }

  /** After an unclean election, the old leader can still pass its own leadership check. */
  @Test
  void
      a_reader_with_stale_metadata_never_fetches_from_the_deposed_leader_and_waits_for_the_new_leader() {
    reader.read(/* offset= */ 20, /* lastEpoch= */ 9, MAX_BYTES, /* now= */ 0);
    for (long now = 0; now < 60_000 * MS; now += 500 * MS) {
      assertThat(reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, now))
          .doesNotHaveAnyElementsOfTypes(ReaderEffect.Send.class, ReaderEffect.ForeignOffset.class);
      assertThat(reader.handleTimePassed(now))
          .doesNotHaveAnyElementsOfTypes(ReaderEffect.Send.class, ReaderEffect.ForeignOffset.class);
    }

    assertEquals(
        20,
        offsetIn(
            reader.handleMetadata(TOPIC, ledBy(/* leader= */ 2, /* epoch= */ 9), 60_000 * MS)));
  }

  private long readAheadUntilControllerRequest() {
    reader.read(/* offset= */ 20, /* lastEpoch= */ 9, MAX_BYTES, /* now= */ 0);
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 1);
    return controllerRequestAt(5_000 * MS);
  }

  private long controllerRequestAt(long now) {
    List<ReaderEffect> effects = reader.handleTimePassed(now);
    var request = (ReaderEffect.CheckEpochWithController) effects.get(effects.size() - 1);
    assertEquals(9, request.leaderEpoch());
    return request.requestId();
  }

  @Test
  void
      an_offset_with_an_unknown_epoch_is_reported_as_from_another_log_only_after_the_controller_confirms() {
    long first = readAheadUntilControllerRequest();
    assertThat(reader.handleControllerResponse(first, ErrorCode.REQUEST_TIMED_OUT, 5_001 * MS))
        .isEmpty();

    long retry = controllerRequestAt(7_000 * MS);

    assertThat(reader.handleControllerResponse(retry, ErrorCode.NONE, 7_001 * MS))
        .containsExactly(new ReaderEffect.ForeignOffset(20, 9));
    assertEquals(0, offsetIn(reader.read(/* offset= */ 0, UNKNOWN_EPOCH, MAX_BYTES, 7_002 * MS)));
  }

  @Test
  void the_controllers_response_to_an_epoch_check_is_ignored_after_the_read_position_has_changed() {
    long requestId = readAheadUntilControllerRequest();
    reader.cancelRead();
    reader.read(/* offset= */ 10, /* lastEpoch= */ 4, MAX_BYTES, 5_001 * MS);

    assertThat(reader.handleControllerResponse(requestId, ErrorCode.NONE, 5_002 * MS)).isEmpty();
  }

  @Test
  void an_authorization_error_from_the_controllers_epoch_check_fails_the_read() {
    ErrorCode denied = ErrorCode.TOPIC_AUTHORIZATION_FAILED;

    assertThat(
            reader.handleControllerResponse(readAheadUntilControllerRequest(), denied, 5_001 * MS))
        .containsExactly(new ReaderEffect.Rejected(denied));
  }

  private ReaderEffect.Send fetchAt5(FetchWait waiting, long now) {
    return fetchIn(reader.read(/* offset= */ 5, UNKNOWN_EPOCH, MAX_BYTES, waiting, now));
  }

  private static int maxWaitMsOf(ReaderEffect.Send send) {
    return ((FetchRequest) send.request()).maxWaitMs();
  }

  /** Lets a fetch wait in vain until 500 ms, and returns the fetch that follows it. */
  private ReaderEffect.Send fetchAfterEmptyFetch(FetchWait waiting) {
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 0);
    ReaderEffect.Send first = fetchAt5(waiting, 0);
    assertEquals(500, maxWaitMsOf(first));
    reader.handleResponse(first.requestId(), responseWithHighWatermark(5), 500 * MS);
    return fetchAt5(waiting, 500 * MS);
  }

  @Test
  void a_fetch_that_only_checks_a_position_does_not_wait() {
    reader.handleMetadata(TOPIC, BROKER_1_LEADS_EPOCH_3, 0);

    assertEquals(0, maxWaitMsOf(fetchAt5(FetchWait.NONE, 0)));
  }

  @Test
  void a_brief_fetch_is_never_parked() {
    assertEquals(500, maxWaitMsOf(fetchAfterEmptyFetch(FetchWait.BRIEF)));
  }

  @Test
  void an_idle_reader_parks_its_fetch_and_neither_looks_up_metadata_nor_warns() {
    assertEquals(10_000, maxWaitMsOf(fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE)));

    assertThat(reader.handleTimePassed(reader.parkedUntil() - 1)).isEmpty();
    assertTrue(reader.isParked());
  }

  @Test
  void a_reader_that_has_received_a_record_does_not_park_its_next_fetch() {
    long id = fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE).requestId();
    reader.handleResponse(id, responseWith(batchAt(5)), 501 * MS);

    var next = reader.read(6, UNKNOWN_EPOCH, MAX_BYTES, FetchWait.PARK_IF_IDLE, 501 * MS);

    assertEquals(500, maxWaitMsOf(fetchIn(next)));
  }

  @Test
  void a_parked_fetch_moves_to_a_new_leader_at_once_as_an_ordinary_fetch() {
    fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE);

    ReaderEffect.Send moved = fetchIn(reader.handleMetadata(TOPIC, ledBy(2, 4), 9_000 * MS));

    assertEquals(2, moved.broker());
    assertEquals(500, maxWaitMsOf(moved));
    assertThat(reader.handleTimePassed(9_050 * MS)).isEmpty();
  }

  @Test
  void a_lost_parked_fetch_is_replaced_with_an_ordinary_fetch() {
    fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE);

    List<ReaderEffect> effects = reader.handleTimePassed(reader.parkedUntil());

    assertEquals(500, maxWaitMsOf(fetchIn(effects)));
    assertThat(effects).noneMatch(ReaderEffect.ReportError.class::isInstance);
  }

  @Test
  void unparking_sends_one_ordinary_fetch_and_ignores_the_response_to_the_parked_fetch() {
    long parkedId = fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE).requestId();

    assertEquals(500, maxWaitMsOf(fetchIn(reader.unpark(600 * MS))));

    assertThat(reader.unpark(601 * MS)).isEmpty();
    assertThat(reader.handleResponse(parkedId, responseWith(batchAt(5)), 602 * MS)).isEmpty();
  }

  @Test
  void a_reader_backs_off_if_its_replica_has_no_room_for_a_parked_fetch() {
    long id = fetchAfterEmptyFetch(FetchWait.PARK_IF_IDLE).requestId();
    reader.handleResponse(id, responseWithHighWatermark(5), 501 * MS);

    assertThat(reader.read(5, UNKNOWN_EPOCH, MAX_BYTES, FetchWait.PARK_IF_IDLE, 501 * MS))
        .isEmpty();
    assertEquals(5, offsetIn(reader.handleTimePassed(551 * MS)));
  }
}
