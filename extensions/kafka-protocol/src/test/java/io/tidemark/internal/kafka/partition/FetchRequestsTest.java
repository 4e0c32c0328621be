package io.tidemark.internal.kafka.partition;

import static io.tidemark.internal.kafka.partition.InMemoryReplicas.BATCH_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acl;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientMemoryLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.Test;

/** Tests what Fetch requests read from the replicas, when they respond, and what they report. */
class FetchRequestsTest {
  private static final int PARTITIONS = 50;
  private static final Caller ALICE = new Caller(Caller.Kind.CLIENT, "alice", "host");

  private final InMemoryReplicas replicas = new InMemoryReplicas(PARTITIONS);
  private final FetchRequests handler =
      new FetchRequests(replicas.broker(), new ClientMemoryLimiter(account(), 0), account());
  private int sessionId;
  private int epoch;

  private static MemoryAccount account() {
    return new MemoryBudget(1L << 30).open(MemoryCategory.REQUESTS, "port");
  }

  private static FetchPartition at(int partition, long offset) {
    return new FetchPartition()
        .setPartition(partition)
        .setFetchOffset(offset)
        .setCurrentLeaderEpoch(0)
        .setPartitionMaxBytes(1 << 20);
  }

  /** Returns a request without a session that waits for one byte. */
  private static FetchRequestData request(FetchPartition... partitions) {
    return new FetchRequestData()
        .setMinBytes(1)
        .setMaxWaitMs(30_000)
        .setTopics(List.of(new FetchTopic().setTopic("orders").setPartitions(List.of(partitions))));
  }

  private FetchRequestData nextInSession(FetchPartition... moved) {
    return request(moved).setSessionId(sessionId).setSessionEpoch(++epoch);
  }

  private CompletableFuture<FetchResponseData> send(FetchRequestData request) {
    var response = new CompletableFuture<FetchResponseData>();
    handler.handleFetch(
        new FetchRequest(request, (short) 12),
        ALICE,
        it -> response.complete((FetchResponseData) it.data()));
    return response;
  }

  private static List<PartitionData> partitionsOf(CompletableFuture<FetchResponseData> response) {
    assertThat(response).isCompleted();
    assertThat(response.join().errorCode()).isZero();
    return response.join().responses().stream().flatMap(it -> it.partitions().stream()).toList();
  }

  private static PartitionData onlyPartitionOf(CompletableFuture<FetchResponseData> response) {
    assertThat(partitionsOf(response)).hasSize(1);
    return partitionsOf(response).getFirst();
  }

  private static List<Long> offsetsIn(PartitionData partition) {
    List<Long> offsets = new ArrayList<>();
    ((MemoryRecords) partition.records()).records().forEach(it -> offsets.add(it.offset()));
    return offsets;
  }

  private void openSession() {
    var all = IntStream.range(0, PARTITIONS).mapToObj(i -> at(i, 0)).toArray(FetchPartition[]::new);
    var response = send(request(all).setSessionEpoch(0).setMaxWaitMs(0));
    assertThat(partitionsOf(response)).hasSize(PARTITIONS);
    sessionId = response.join().sessionId();
    replicas.reads.clear();
  }

  @Test
  void a_record_in_a_session_costs_two_reads_of_its_own_partition_and_none_of_the_others() {
    openSession();
    var first = send(nextInSession());
    assertThat(first).isNotDone();

    replicas.append(7, 1);
    var second = send(nextInSession(at(7, 1)));

    assertThat(onlyPartitionOf(first).partitionIndex()).isEqualTo(7);
    assertThat(offsetsIn(onlyPartitionOf(first))).containsExactly(0L);
    assertThat(second).isNotDone();
    assertThat(replicas.reads).extracting(it -> it.partition().partition()).containsExactly(7, 7);
    assertThat(replicas.waitCount()).isEqualTo(PARTITIONS);
    assertThat(replicas.timers).hasSize(1);
  }

  @Test
  void a_record_that_arrives_between_requests_is_returned_until_the_consumer_moves_past_it() {
    openSession();
    replicas.append(3, 1);

    assertThat(offsetsIn(onlyPartitionOf(send(nextInSession())))).containsExactly(0L);
    assertThat(offsetsIn(onlyPartitionOf(send(nextInSession())))).containsExactly(0L);
    assertThat(partitionsOf(send(nextInSession(at(3, 1)).setMaxWaitMs(0)))).isEmpty();
  }

  @Test
  void a_new_leader_epoch_ends_the_wait_with_an_error_that_later_responses_repeat() {
    openSession();
    var waiting = send(nextInSession());

    replicas.change(4, new ReadableRange(1, false, 0, 0, 0));

    assertThat(onlyPartitionOf(waiting).errorCode()).isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
    assertThat(onlyPartitionOf(waiting).currentLeader().leaderId()).isEqualTo(2);
    assertThat(onlyPartitionOf(send(nextInSession())).errorCode()).isNotZero();
  }

  @Test
  void a_changed_acl_is_applied_to_the_idle_partitions_of_a_session() {
    openSession();
    replicas.allowsReads = false;
    replicas.apply(
        new MetadataRecord.AclCreated(
            Acl.deny("User:alice", Acl.Operation.READ, Acl.Resource.TOPIC, "orders")));

    assertThat(partitionsOf(send(nextInSession())))
        .hasSize(PARTITIONS)
        .allMatch(it -> it.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  @Test
  void a_forgotten_partition_is_neither_watched_nor_reported() {
    openSession();
    var forgotten = new ForgottenTopic().setTopic("orders").setPartitions(List.of(5));

    var waiting = send(nextInSession().setForgottenTopicsData(List.of(forgotten)));
    replicas.append(5, 1);

    assertThat(waiting).isNotDone();
    assertThat(replicas.waitCount()).isEqualTo(PARTITIONS - 1);
  }

  @Test
  void closing_a_session_ends_its_waiting_request_and_all_its_waits() {
    openSession();
    var waiting = send(nextInSession());

    var closing = send(request().setSessionId(sessionId));

    assertThat(partitionsOf(waiting)).isEmpty();
    assertThat(partitionsOf(closing)).isEmpty();
    assertThat(replicas.waitCount()).isZero();
    assertThat(replicas.timers).isEmpty();
  }

  @Test
  void a_second_request_of_a_session_is_rejected_while_the_first_is_waiting() {
    openSession();
    var waiting = send(nextInSession());

    assertThat(send(nextInSession()).join().errorCode())
        .isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH.code());
    assertThat(waiting).isNotDone();
  }

  @Test
  void a_request_without_a_session_leaves_no_wait_behind() {
    var waiting = send(request(at(0, 0), at(1, 0)));

    replicas.append(1, 1);

    assertThat(partitionsOf(waiting))
        .extracting(PartitionData::highWatermark)
        .containsExactly(0L, 1L);
    assertThat(waiting.join().sessionId()).isZero();
    assertThat(replicas.waitCount()).isZero();
  }

  @Test
  void partitions_with_a_backlog_take_turns_when_a_response_has_room_for_only_one() {
    openSession();
    IntStream.range(0, 3).forEach(partition -> replicas.append(partition, 10));
    List<Integer> served = new ArrayList<>();

    for (int i = 0; i < 6; i++) {
      partitionsOf(send(nextInSession().setMaxBytes(BATCH_BYTES))).stream()
          .filter(it -> it.records().sizeInBytes() > 0)
          .forEach(it -> served.add(it.partitionIndex()));
    }

    assertThat(served).containsExactly(0, 1, 2, 0, 1, 2);
  }

  @Test
  void a_partition_for_which_the_response_has_no_room_reports_its_offsets_without_a_read() {
    replicas.append(0, 1);
    replicas.change(1, new ReadableRange(0, true, 2, 8, 9));

    PartitionData unread = partitionsOf(send(request(at(0, 0), at(1, 3)).setMaxBytes(1))).getLast();

    assertThat(List.of(unread.logStartOffset(), unread.lastStableOffset(), unread.highWatermark()))
        .containsExactly(2L, 8L, 9L);
    assertThat(unread.errorCode()).isZero();
    assertThat(unread.records().sizeInBytes()).isZero();
    assertThat(replicas.reads).hasSize(1);
  }

  @Test
  void a_partition_for_which_the_response_has_no_room_still_reports_its_error() {
    replicas.append(0, 1);
    replicas.change(1, new ReadableRange(1, true, 0, 9, 9));

    var response = send(request(at(0, 0), at(1, 3), at(PARTITIONS, 0)).setMaxBytes(1));

    assertThat(partitionsOf(response))
        .extracting(it -> Errors.forCode(it.errorCode()))
        .containsExactly(
            Errors.NONE, Errors.FENCED_LEADER_EPOCH, Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void min_bytes_counts_the_stored_records_after_the_fetch_offset_and_reads_each_record_once() {
    replicas.append(0, 3);

    var waiting = send(request(at(0, 1)).setMinBytes(4 * BATCH_BYTES));
    replicas.append(0, 1);
    assertThat(waiting).isNotDone();
    replicas.append(0, 1);

    assertThat(offsetsIn(onlyPartitionOf(waiting))).containsExactly(1L, 2L, 3L, 4L);
    assertThat(replicas.reads).extracting(it -> it.fetchOffset()).containsExactly(1L, 3L, 4L);
  }

  @Test
  void an_error_during_the_wait_for_min_bytes_discards_the_partitions_records() {
    replicas.append(0, 1);
    var waiting = send(request(at(0, 0)).setMinBytes(4 * BATCH_BYTES));

    replicas.change(0, new ReadableRange(1, false, 0, 1, 1));

    assertThat(onlyPartitionOf(waiting).errorCode()).isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
    assertThat(offsetsIn(onlyPartitionOf(waiting))).isEmpty();
  }

  @Test
  void records_are_sent_from_their_files_only_if_they_reach_min_bytes() {
    replicas.usesFileRegions = true;
    replicas.append(0, 2);

    var enough = send(request(at(0, 0)).setMinBytes(2 * BATCH_BYTES));
    var tooFew = send(request(at(0, 0)).setMinBytes(3 * BATCH_BYTES));
    replicas.append(0, 1);

    assertThat(onlyPartitionOf(enough).records()).isInstanceOf(FileRegionRecords.class);
    assertThat(offsetsIn(onlyPartitionOf(tooFew))).containsExactly(0L, 1L, 2L);
  }
}
