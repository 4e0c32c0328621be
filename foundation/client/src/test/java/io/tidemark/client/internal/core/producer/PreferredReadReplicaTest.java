package io.tidemark.client.internal.core.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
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

/** A reader that would rather read in its own rack (KIP-392). */
class PreferredReadReplicaTest {
  private static final long MS = 1_000_000;
  private static final int LEADER = 1;
  private static final int CLOSER = 2;

  private final ReaderCore reader = new ReaderCore(/* partition= */ 0, /* onlyBroker= */ -1, /* rack= */ "here");
  private long now;
  private ReaderEffect.Send asked;
  private FetchRequest fetch;

  private static PartitionState led(int leader, int epoch) {
    List<Integer> all = List.of(1, 2, 3);
    return new PartitionState(all, all, List.of(), leader, epoch, epoch, false);
  }

  private static FetchResponse served() {
    return FetchResponse.of(/* highWatermark= */ 20, /* logStartOffset= */ 0, LEADER, /* leaderEpoch= */ 3);
  }

  private static FetchResponse failed(ErrorCode error) {
    return FetchResponse.failed(error, LEADER, 3);
  }

  private List<ReaderEffect> answer(FetchResponse response) {
    now += MS;
    return takeFetch(reader.answered(asked.requestId(), response, now));
  }

  private List<ReaderEffect> takeFetch(List<ReaderEffect> effects) {
    for (ReaderEffect effect : effects) {
      if (effect instanceof ReaderEffect.Send send
          && send.request() instanceof FetchRequest request) {
        asked = send;
        fetch = request;
      }
    }
    return effects;
  }

  private List<ReaderEffect> read(long offset) {
    now += MS;
    return takeFetch(reader.read(offset, /* lastEpoch= */ -1, /* maxBytes= */ 100, now));
  }

  @BeforeEach
  void theLeaderIsAsked() {
    reader.described(new UUID(7, 7), led(LEADER, 3), now);
    read(12);
    assertEquals(LEADER, asked.broker());
    assertEquals("here", requestedRack());
  }

  private void theLeaderNamesAPreferredReadReplica() {
    answer(served().preferring(CLOSER));
    assertEquals(CLOSER, asked.broker());
    assertEquals(12, fetch.fetchOffset());
  }

  @Test
  void a_reader_switches_to_the_preferred_replica_and_stays_there() {
    theLeaderNamesAPreferredReadReplica();

    assertEquals(List.of(new ReaderEffect.Deliver(served(), CLOSER)), answer(served()));
    read(13);

    assertEquals(CLOSER, asked.broker());
    assertEquals("", requestedRack());
  }

  @Test
  void
      s48_offset_out_of_range_from_the_preferred_replica_is_retried_at_the_leader_without_an_offset_reset() {
    theLeaderNamesAPreferredReadReplica();

    List<ReaderEffect> after = answer(failed(ErrorCode.OFFSET_OUT_OF_RANGE));

    assertTrue(
        after.stream().noneMatch(ReaderEffect.OutOfRange.class::isInstance), after::toString);
    assertEquals(LEADER, asked.broker());
    assertEquals(12, fetch.fetchOffset());
    assertEquals("", requestedRack());
    assertEquals(List.of(new ReaderEffect.Deliver(served(), LEADER)), answer(served()));
  }

  @Test
  void only_an_out_of_range_error_from_the_leader_is_final() {
    theLeaderNamesAPreferredReadReplica();
    answer(failed(ErrorCode.OFFSET_OUT_OF_RANGE));

    assertEquals(
        List.of(new ReaderEffect.OutOfRange(12)), answer(failed(ErrorCode.OFFSET_OUT_OF_RANGE)));
  }

  @Test
  void a_reader_leaves_a_preferred_replica_with_a_disk_error_and_continues() {
    theLeaderNamesAPreferredReadReplica();

    answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));

    assertEquals(LEADER, asked.broker());
  }

  @Test
  void a_disk_error_on_the_leader_makes_the_reader_use_another_in_sync_replica() {
    answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, asked.broker());
    answer(failed(ErrorCode.NOT_LEADER_OR_FOLLOWER));
    assertEquals(LEADER, asked.broker());
    answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(3, asked.broker());

    assertEquals(List.of(new ReaderEffect.Deliver(served(), 3)), answer(served()));
  }

  @Test
  void a_replica_that_failed_for_one_offset_is_tried_again_for_the_next() {
    answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    assertEquals(2, asked.broker());
    reader.cancelRead();
    reader.described(new UUID(7, 7), led(2, 4), now);

    read(13);
    assertEquals(2, asked.broker());
    answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));

    assertEquals(1, asked.broker());
  }

  @Test
  void a_reader_fails_when_every_replica_has_a_disk_error() {
    for (int disk = 0; disk < 4; disk++) {
      answer(failed(ErrorCode.KAFKA_STORAGE_ERROR));
    }

    assertEquals(
        List.of(new ReaderEffect.Rejected(ErrorCode.KAFKA_STORAGE_ERROR)),
        answer(failed(ErrorCode.KAFKA_STORAGE_ERROR)));
  }

  @Test
  void a_reader_leaves_a_preferred_replica_that_does_not_respond() {
    theLeaderNamesAPreferredReadReplica();
    now += 3_000 * MS;

    takeFetch(reader.timePassed(now));

    assertEquals(LEADER, asked.broker());
  }

  @Test
  void a_reader_sends_its_rack_again_after_a_delay() {
    theLeaderNamesAPreferredReadReplica();
    answer(failed(ErrorCode.OFFSET_OUT_OF_RANGE));
    answer(served());
    now += 10_000 * MS;

    read(13);

    assertEquals(LEADER, asked.broker());
    assertEquals("here", requestedRack());
  }

  @Test
  void the_preferred_replica_expires_after_30_seconds_and_the_reader_fetches_from_the_leader() {
    theLeaderNamesAPreferredReadReplica();
    answer(served());
    now += 30_000 * MS;

    read(13);

    assertEquals(LEADER, asked.broker());
  }

  @Test
  void a_leader_change_discards_the_preferred_replica_and_the_reader_fetches_from_the_new_leader() {
    theLeaderNamesAPreferredReadReplica();

    takeFetch(reader.described(new UUID(7, 7), led(3, 4), now));

    assertEquals(3, asked.broker());
    assertEquals("here", requestedRack());
  }

  @Test
  void offset_lookups_go_to_the_leader() {
    theLeaderNamesAPreferredReadReplica();
    answer(served());

    List<ReaderEffect> sent = reader.find(Position.LATEST, -1, now);

    assertEquals(LEADER, ((ReaderEffect.Send) sent.get(0)).broker());
  }

  private String requestedRack() {
    return ((Fetcher.Consumer) fetch.fetcher()).rack();
  }
}
