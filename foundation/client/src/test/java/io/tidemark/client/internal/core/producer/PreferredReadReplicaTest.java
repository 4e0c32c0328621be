package io.tidemark.client.internal.core.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A reader that would rather read in its own rack (KIP-392). */
class PreferredReadReplicaTest {
  private static final long MS = 1_000_000;
  private static final int LEADER = 1;
  private static final int PREFERRED_REPLICA = 2;

  private final ReaderCore reader =
      new ReaderCore(/* partition= */ 0, /* fixedBrokerId= */ -1, /* rack= */ "here");
  private long now;
  private ReaderEffect.Send lastSend;
  private FetchRequest fetch;

  private static PartitionState ledBy(int leader, int epoch) {
    List<Integer> all = List.of(1, 2, 3);
    return new PartitionState(all, all, List.of(), leader, epoch, epoch, false);
  }

  private static FetchResponse served() {
    return FetchResponse.of(
        /* highWatermark= */ 20, /* logStartOffset= */ 0, LEADER, /* leaderEpoch= */ 3);
  }

  private static FetchResponse failed(ErrorCode error) {
    return FetchResponse.failed(error, LEADER, 3);
  }

  private List<ReaderEffect> respond(FetchResponse response) {
    now += MS;
    return recordFetch(reader.handleResponse(lastSend.requestId(), response, now));
  }

  private List<ReaderEffect> recordFetch(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      if (effect instanceof ReaderEffect.Send send
          && send.request() instanceof FetchRequest request) {
        lastSend = send;
        fetch = request;
      }
    }
    return effects;
  }

  private List<ReaderEffect> read(long offset) {
    now += MS;
    return recordFetch(reader.read(offset, /* lastEpoch= */ -1, /* maxBytes= */ 100, now));
  }

  @BeforeEach
  void fetchFromTheLeader() {
    reader.handleMetadata(new UUID(7, 7), ledBy(LEADER, 3), now);
    read(12);
    assertEquals(LEADER, lastSend.broker());
    assertEquals("here", requestedRack());
  }

  private void theLeaderNamesAPreferredReadReplica() {
    respond(served().withPreferredReadReplica(PREFERRED_REPLICA));
    assertEquals(PREFERRED_REPLICA, lastSend.broker());
    assertEquals(12, fetch.fetchOffset());
  }

  @Test
  void a_reader_switches_to_the_preferred_replica_and_stays_there() {
    theLeaderNamesAPreferredReadReplica();

    assertEquals(List.of(new ReaderEffect.Deliver(served(), PREFERRED_REPLICA)), respond(served()));
    read(13);

    assertEquals(PREFERRED_REPLICA, lastSend.broker());
    assertEquals("", requestedRack());
  }

  @Test
  void
      s48_offset_out_of_range_from_the_preferred_replica_is_retried_at_the_leader_without_an_offset_reset() {
    theLeaderNamesAPreferredReadReplica();

    List<ReaderEffect> after = respond(failed(ErrorCode.OFFSET_OUT_OF_RANGE));

    assertTrue(
        after.stream().noneMatch(ReaderEffect.OutOfRange.class::isInstance), after::toString);
    assertEquals(LEADER, lastSend.broker());
    assertEquals(12, fetch.fetchOffset());
    assertEquals("", requestedRack());
    assertEquals(List.of(new ReaderEffect.Deliver(served(), LEADER)), respond(served()));
  }

  @Test
  void a_reader_returns_to_the_leader_as_soon_as_its_preferred_replica_has_left_the_isr() {
    theLeaderNamesAPreferredReadReplica();
    long parkedFetch = lastSend.requestId();
    var shrunk =
        new PartitionState(List.of(1, 2, 3), List.of(1, 3), List.of(), LEADER, 3, 4, false);

    recordFetch(reader.handleMetadata(new UUID(7, 7), shrunk, now));

    assertEquals(LEADER, lastSend.broker());
    assertEquals("", requestedRack(), "a leader with an older ISR must not send the reader back");
    assertEquals(List.of(), reader.handleResponse(parkedFetch, served(), now));
  }

  @Test
  void only_an_out_of_range_error_from_the_leader_is_final() {
    theLeaderNamesAPreferredReadReplica();
    respond(failed(ErrorCode.OFFSET_OUT_OF_RANGE));

    assertEquals(
        List.of(new ReaderEffect.OutOfRange(12)), respond(failed(ErrorCode.OFFSET_OUT_OF_RANGE)));
  }

  @Test
  void a_reader_leaves_a_preferred_replica_with_a_disk_error_and_continues() {
    theLeaderNamesAPreferredReadReplica();

    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));

    assertEquals(LEADER, lastSend.broker());
  }

  @Test
  void a_disk_error_on_the_leader_makes_the_reader_use_another_in_sync_replica() {
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, lastSend.broker());
    respond(failed(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    assertEquals(LEADER, lastSend.broker());
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(3, lastSend.broker());

    assertEquals(List.of(new ReaderEffect.Deliver(served(), 3)), respond(served()));
  }

  @Test
  void a_replica_that_failed_for_one_offset_is_tried_again_for_the_next() {
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, lastSend.broker());
    reader.cancelRead();
    reader.handleMetadata(new UUID(7, 7), ledBy(2, 4), now);

    read(13);
    assertEquals(2, lastSend.broker());
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));

    assertEquals(1, lastSend.broker());
  }

  @Test
  void a_reader_fails_when_every_replica_has_a_disk_error() {
    for (int disk = 0; disk < 4; disk++) {
      respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    }

    assertEquals(
        List.of(new ReaderEffect.Rejected(ErrorCode.KAFKA_STORAGE_ERROR)),
        respond(failed(ErrorCode.KAFKA_STORAGE_ERROR)));
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "FENCED_LEADER_EPOCH",
        "UNKNOWN_LEADER_EPOCH",
        "NOT_LEADER_OR_FOLLOWER",
        "OFFSET_OUT_OF_RANGE"
      })
  void a_replica_with_a_temporary_error_is_tried_again_after_a_disk_error_on_the_others(
      ErrorCode temporary) {
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, lastSend.broker());
    respond(failed(temporary));

    assertBroker2ServesAfterTheOthersFail();
  }

  @Test
  void a_replica_that_did_not_respond_is_tried_again_after_a_disk_error_on_the_others() {
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, lastSend.broker());
    now += 3_000 * MS;
    recordFetch(reader.handleTimePassed(now));

    assertBroker2ServesAfterTheOthersFail();
  }

  private void assertBroker2ServesAfterTheOthersFail() {
    for (int broker : List.of(LEADER, 3, LEADER)) {
      assertEquals(broker, lastSend.broker());
      respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    }
    assertFalse(reader.isIdle(), "broker 2 may have the records");
    now += 100 * MS;
    recordFetch(reader.handleTimePassed(now));
    respond(failed(ErrorCode.KAFKA_STORAGE_ERROR));

    assertEquals(List.of(new ReaderEffect.Deliver(served(), 2)), respond(served()));
  }

  @Test
  void a_reader_leaves_a_preferred_replica_that_does_not_respond() {
    theLeaderNamesAPreferredReadReplica();
    now += 3_000 * MS;

    recordFetch(reader.handleTimePassed(now));

    assertEquals(LEADER, lastSend.broker());
  }

  @Test
  void a_reader_sends_its_rack_again_after_a_delay() {
    theLeaderNamesAPreferredReadReplica();
    respond(failed(ErrorCode.OFFSET_OUT_OF_RANGE));
    respond(served());
    now += 10_000 * MS;

    read(13);

    assertEquals(LEADER, lastSend.broker());
    assertEquals("here", requestedRack());
  }

  @Test
  void the_preferred_replica_expires_after_30_seconds_and_the_reader_fetches_from_the_leader() {
    theLeaderNamesAPreferredReadReplica();
    respond(served());
    now += 30_000 * MS;

    read(13);

    assertEquals(LEADER, lastSend.broker());
  }

  @Test
  void a_leader_change_discards_the_preferred_replica_and_the_reader_fetches_from_the_new_leader() {
    theLeaderNamesAPreferredReadReplica();

    recordFetch(reader.handleMetadata(new UUID(7, 7), ledBy(3, 4), now));

    assertEquals(3, lastSend.broker());
    assertEquals("here", requestedRack());
  }

  @Test
  void offset_lookups_go_to_the_leader() {
    theLeaderNamesAPreferredReadReplica();
    respond(served());

    List<ReaderEffect> sent = reader.listOffset(Position.LATEST, -1, now);

    assertEquals(LEADER, ((ReaderEffect.Send) sent.get(0)).broker());
  }

  private String requestedRack() {
    return ((Fetcher.Consumer) fetch.fetcher()).rack();
  }
}
