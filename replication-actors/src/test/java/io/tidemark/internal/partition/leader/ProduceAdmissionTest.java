package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.BATCH_BYTES;
import static io.tidemark.internal.partition.leader.LeaderFixture.MAX_BATCH_BYTES;
import static io.tidemark.internal.partition.model.ReplicaTopicConfig.UNLIMITED;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.producer.ProducerStates.Completeness;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Which batches a leader validates and queues, and how long their requests wait for a response. */
class ProduceAdmissionTest {
  private static final long PRODUCER = 9;
  private static final int MAX_WAITING = 10_000;
  private static final long ACKS_TIMEOUT_MS = 30_000;
  private static final TopicRestoreState SEALED =
      new TopicRestoreState(
          /* source= */ null,
          /* sealed= */ true,
          /* retentionPaused= */ false,
          /* fencedBelow= */ 0);

  private final LeaderFixture fixture = new LeaderFixture(B);
  private final MemoryBudget budget = MemoryBudget.unlimited();
  private PendingProduces produces = producesWithRoomFor(/* batches= */ 2);

  private PendingProduces producesWithRoomFor(int batches) {
    ReplicaSettings settings =
        new ReplicaSettingsBuilder().pendingMaxBytes(batches * BATCH_BYTES).build();
    return new PendingProduces(
        fixture.leader,
        fixture.isr,
        settings,
        fixture.writer,
        new UnknownProducerPolicy(),
        new ReplicaMemoryAccount(budget, "orders"));
  }

  private static ByteBuffer batchWithSequence(int sequence, String value) {
    return ScenarioBatches.idempotentBatch(PRODUCER, /* producerEpoch= */ 0, sequence, value);
  }

  private long produce(Acks acks, ByteBuffer batch) {
    return produce(new ProduceRequest(PARTITION, acks, batch));
  }

  private long produce(ProduceRequest request) {
    ReplicaInput.RequestReceived received = fixture.receive(request);
    ValidatedProduce write = produces.validateOrReject(received, request, fixture.step());
    if (write != null) {
      produces.append(write, fixture.step());
    }
    return received.token();
  }

  private long produceValidatedByListener(ByteBuffer batch) {
    return produce(new ProduceRequest(PARTITION, Acks.NONE, batch).withValidatedBatch(batch));
  }

  private void leadWithUnknownEarlierProducers() {
    fixture.write(
        new LogEvent.ProducersLearned(ProducerStates.EMPTY.with(Completeness.INCOMPLETE)));
    produces = producesWithRoomFor(/* batches= */ 2);
  }

  @Test
  void a_client_cannot_write_to_an_internal_topic_even_if_the_listener_has_validated_its_batch() {
    fixture.setTopic(
        new ReplicaTopicConfig(
            /* minInsyncReplicas= */ 1,
            MAX_BATCH_BYTES,
            UNLIMITED,
            UNLIMITED,
            TimestampRules.withFutureLimit(UNLIMITED),
            /* internal= */ true,
            /* compaction= */ null));

    assertEquals(
        ErrorCode.INVALID_TOPIC_EXCEPTION, fixture.errorOf(produceValidatedByListener(batch("m"))));
  }

  @Test
  void the_size_limit_of_the_topic_also_applies_to_a_batch_that_the_listener_has_validated() {
    fixture.setTopic(ScenarioTopics.keepingAll(/* minInsyncReplicas= */ 1, BATCH_BYTES));

    assertEquals(
        ErrorCode.MESSAGE_TOO_LARGE, fixture.errorOf(produceValidatedByListener(batch("larger"))));
    assertEquals(ErrorCode.NONE, fixture.errorOf(produceValidatedByListener(batch("m"))));
  }

  @Test
  void a_topic_with_log_append_time_responds_with_the_time_of_the_leader() {
    var rules = new TimestampRules(UNLIMITED, UNLIMITED, /* logAppendTime= */ true);
    fixture.setTopic(
        new ReplicaTopicConfig(
            /* minInsyncReplicas= */ 1,
            MAX_BATCH_BYTES,
            UNLIMITED,
            UNLIMITED,
            rules,
            /* internal= */ false,
            /* compaction= */ null));

    long write = produce(Acks.NONE, ScenarioBatches.batchWithTimestamp(1));

    assertEquals(TIMESTAMP, ((ProduceResponse) fixture.responseTo(write)).logAppendTimeMs());
  }

  @Test
  void a_batch_rejected_during_a_restore_is_not_overtaken_by_the_next_batch() {
    leadWithUnknownEarlierProducers();
    fixture.setRestore(SEALED);
    long first = produce(Acks.NONE, batchWithSequence(0, "m"));
    fixture.setRestore(TopicRestoreState.NONE);

    long second = produce(Acks.NONE, batchWithSequence(1, "m"));

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(first));
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(second));
  }

  @Test
  void a_batch_rejected_for_overload_is_not_overtaken_by_a_smaller_batch() {
    leadWithUnknownEarlierProducers();
    produce(Acks.NONE, batch("m"));

    long first = produce(Acks.NONE, batchWithSequence(0, "too large for the remaining room"));
    long second = produce(Acks.NONE, batchWithSequence(1, "m"));

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(first));
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(second));
  }

  @Test
  void a_batch_above_the_limit_of_unwritten_bytes_is_accepted_while_the_disk_is_idle() {
    assertEquals(
        ErrorCode.NONE, fixture.errorOf(produce(Acks.NONE, batch("x".repeat(3 * BATCH_BYTES)))));
  }

  @Test
  void batches_may_fill_the_limit_of_unwritten_bytes_exactly() {
    produce(Acks.NONE, batch("m"));

    assertEquals(ErrorCode.NONE, fixture.errorOf(produce(Acks.NONE, batch("m"))));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(produce(Acks.NONE, batch("m"))));
  }

  @Test
  void requests_that_wait_for_the_disk_and_for_the_commit_share_one_limit() {
    produces = producesWithRoomFor(2 * MAX_WAITING);
    for (int i = 0; i < MAX_WAITING / 2; i++) {
      produce(Acks.LEADER, batch("m"));
      produce(Acks.ALL, batch("m"));
    }

    long excess = produce(Acks.ALL, batch("m"));

    assertEquals(MAX_WAITING, produces.endOffset());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(excess));
    assertThat(((ProduceResponse) fixture.responseTo(excess)).message())
        .contains(MAX_WAITING + " requests");
  }

  @Test
  void a_retry_that_would_exceed_the_limit_of_waiting_requests_times_out_with_an_unknown_result() {
    for (int i = 0; i < MAX_WAITING; i++) {
      produce(Acks.ALL, batchWithSequence(0, "m"));
    }

    long excess = produce(Acks.LEADER, batchWithSequence(0, "m"));
    fixture.flush();
    produces.completeAcknowledged(fixture.step());
    long alreadyDurable = produce(Acks.LEADER, batchWithSequence(0, "m"));

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(excess));
    assertThat(((ProduceResponse) fixture.responseTo(excess)).message())
        .contains("may still be committed");
    assertEquals(ErrorCode.NONE, fixture.errorOf(alreadyDurable));
  }

  @Test
  void a_retry_of_an_uncommitted_batch_gets_a_full_timeout_of_its_own() {
    produce(Acks.NONE, batchWithSequence(0, "m"));
    fixture.advanceMs(1_000);

    produce(Acks.ALL, batchWithSequence(0, "m"));

    assertEquals(fixture.inMs(ACKS_TIMEOUT_MS), produces.nextDeadline());
  }

  @Test
  void a_committed_produce_does_not_time_out_later() {
    long write = produce(Acks.ALL, batch("m"));
    fixture.flush();
    fixture.fetch(B, 1);
    produces.completeAcknowledged(fixture.step());

    fixture.advanceMs(ACKS_TIMEOUT_MS);
    produces.handleTimePassed(fixture.step());

    assertEquals(ErrorCode.NONE, fixture.errorOf(write));
  }

  @Test
  void
      produces_that_fail_when_the_leadership_ends_release_their_memory_and_get_no_second_response() {
    long awaitingDisk = produce(Acks.LEADER, batch("m"));
    long awaitingCommit = produce(Acks.ALL, batch("m"));

    produces.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER, "replaced", fixture.step());
    fixture.flush();
    produces.completeAcknowledged(fixture.step());

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, fixture.errorOf(awaitingDisk));
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, fixture.errorOf(awaitingCommit));
    assertEquals(NEVER, produces.nextDeadline());
    assertEquals(0, budget.usedBytes(MemoryCategory.WRITES));
  }

  @Test
  void a_retry_is_acknowledged_only_when_the_last_record_of_its_batch_is_committed() {
    ByteBuffer twoRecords =
        ScenarioBatches.idempotentBatch(
            PRODUCER, /* producerEpoch= */ 0, /* sequence= */ 0, "a", "b");
    produce(Acks.NONE, twoRecords.duplicate());
    fixture.flush();
    fixture.fetch(B, 1);

    long retry = produce(Acks.ALL, twoRecords.duplicate());

    assertThat(fixture.responseTo(retry)).isNull();
  }

  @Test
  void a_retry_of_an_uncommitted_batch_is_recognized_however_many_batches_have_followed_it() {
    int batches = 2 * ProducerStates.RETAINED_BATCHES;
    produces = producesWithRoomFor(batches);
    for (int sequence = 0; sequence < batches; sequence++) {
      produce(Acks.NONE, batchWithSequence(sequence, "m"));
    }

    long retry = produce(Acks.NONE, batchWithSequence(0, "m"));

    assertEquals(ErrorCode.NONE, fixture.errorOf(retry));
    assertEquals(batches, produces.endOffset());
  }

  @Test
  void the_expected_offset_of_a_batch_counts_the_accepted_batches_that_are_not_durable_yet() {
    produce(Acks.NONE, batch("m"));
    var request = new ProduceRequest(PARTITION, Acks.NONE, batch("m"));

    assertEquals(
        ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(produce(request.withExpectedOffset(0))));
    assertEquals(ErrorCode.NONE, fixture.errorOf(produce(request.withExpectedOffset(1))));
  }
}
