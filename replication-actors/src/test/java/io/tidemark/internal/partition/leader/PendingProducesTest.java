package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static io.tidemark.internal.partition.ScenarioBatches.idempotentBatch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import java.nio.ByteBuffer;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader's writes, with the only follower's fetches in the test's hands. */
class PendingProducesTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final long PRODUCER = 9;

  private ReplicaScenario scenario = new ReplicaScenario(A, B);
  private ScenarioReplica a = scenario.replica(A);

  @BeforeEach
  void lead() {
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.crash(B);
    scenario.runUntilIdle();
  }

  private long write(Acks acks, int sequence, String... values) {
    return scenario.produce(
        A, acks, idempotentBatch(PRODUCER, /* producerEpoch= */ 0, sequence, values));
  }

  private void assertWriteIsRejected(int sequence) {
    assertEquals(
        ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(write(Acks.LEADER, sequence, "m")));
  }

  private void followerHas(long offset) {
    scenario.fetchAs(B, A, offset, /* lastEpoch= */ 0);
  }

  private long offsetOf(long token) {
    assertEquals(ErrorCode.NONE, scenario.errorOf(token));
    return scenario.produceResponse(token).baseOffset();
  }

  @Test
  void with_acks_none_the_leader_responds_before_the_disk_write() {
    long accepted = scenario.produce(A, Acks.NONE, "m");

    assertEquals(0, a.endOffset());
    assertEquals(ErrorCode.NONE, scenario.errorOf(accepted));
    scenario.runUntilIdle();
    assertEquals(1, a.endOffset());
  }

  @Test
  void with_acks_leader_the_response_waits_for_the_disk_write_of_the_leader() {
    long written = scenario.produce(A, Acks.LEADER, "m");
    assertNull(scenario.produceResponse(written));

    scenario.completeWrite(A);

    assertEquals(0, offsetOf(written));
  }

  @Test
  void with_acks_all_the_response_waits_until_the_followers_have_the_record() {
    long written = scenario.produce(A, Acks.ALL, "m");
    scenario.runUntilIdle();
    assertNull(scenario.produceResponse(written));

    followerHas(1);

    assertEquals(0, offsetOf(written));
  }

  @Test
  void produces_that_arrive_while_the_disk_is_busy_are_written_as_one_journal_event() {
    scenario.produce(A, Acks.LEADER, "first");
    scenario.produce(A, Acks.LEADER, "second");
    scenario.produce(A, Acks.LEADER, "third");
    long before = a.disk.state().sequenceNr();

    scenario.runUntilIdle();

    assertEquals(before + 2, a.disk.state().sequenceNr());
    assertEquals(3, a.endOffset());
  }

  @Test
  void a_retry_of_a_batch_that_is_being_written_is_deduplicated() {
    long first = write(Acks.LEADER, 0, "m");
    long repeat = write(Acks.LEADER, 0, "m");

    scenario.runUntilIdle();

    assertEquals(1, a.endOffset());
    assertEquals(0, offsetOf(first));
    assertEquals(0, offsetOf(repeat));
  }

  @Test
  void a_retry_of_a_batch_that_is_queued_for_writing_is_deduplicated() {
    write(Acks.LEADER, 0, "in flight");
    write(Acks.LEADER, 1, "gathered");
    long repeat = write(Acks.LEADER, 1, "gathered");

    scenario.runUntilIdle();

    assertEquals(2, a.endOffset());
    assertEquals(1, offsetOf(repeat));
  }

  @Test
  void a_retry_of_a_stored_batch_is_not_acknowledged_before_the_batch_is_committed() {
    write(Acks.ALL, 0, "m");
    scenario.runUntilIdle();
    long repeat = write(Acks.ALL, 0, "m");
    scenario.runUntilIdle();
    assertNull(scenario.produceResponse(repeat));

    followerHas(1);

    assertEquals(0, offsetOf(repeat));
    assertEquals(1, a.endOffset());
  }

  @Test
  void a_retry_of_the_fifth_most_recent_batch_of_a_producer_is_deduplicated() {
    for (int sequence = 0; sequence < 9; sequence++) {
      write(Acks.LEADER, sequence, "m");
      scenario.runUntilIdle();
      followerHas(sequence + 1);
    }

    assertEquals(4, offsetOf(write(Acks.LEADER, 4, "m")));
    assertEquals(9, a.endOffset());
  }

  @Test
  void a_gap_in_the_sequence_numbers_is_rejected() {
    write(Acks.LEADER, 0, "m");

    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, scenario.errorOf(write(Acks.LEADER, 2, "m")));
  }

  @Test
  void a_batch_that_overtakes_the_first_batch_of_its_producer_is_rejected_and_succeeds_on_retry() {
    long early = write(Acks.LEADER, 1, "second");
    long first = write(Acks.LEADER, 0, "first");
    long second = write(Acks.LEADER, 1, "second");
    scenario.runUntilIdle();

    assertEquals(0, offsetOf(first));
    assertEquals(1, offsetOf(second));
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(early));
  }

  @Test
  void an_unknown_producer_starts_at_the_lowest_sequence_number_that_it_retries() {
    write(Acks.LEADER, 42, "m");
    write(Acks.LEADER, 41, "m");
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(write(Acks.LEADER, 42, "m")));
    long written = write(Acks.LEADER, 41, "m");
    scenario.runUntilIdle();

    assertEquals(0, offsetOf(written));
  }

  private void leadWithoutTheFirstRecords(int minInsync) {
    scenario = new ReplicaScenario(A, B).minInsync(minInsync);
    scenario.replica(A).startingAt(7);
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.crash(B);
    scenario.runUntilIdle();
  }

  @Test
  void
      a_leader_without_the_start_of_the_log_accepts_any_sequence_number_from_an_unknown_producer() {
    leadWithoutTheFirstRecords(1);
    long next = write(Acks.LEADER, 7, "m");
    scenario.runUntilIdle();

    assertEquals(7, offsetOf(next));
  }

  @Test
  void
      a_replica_that_caught_up_after_a_record_deletion_distinguishes_new_producers_from_earlier_producers() {
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    write(Acks.LEADER, 0, "deleted");
    scenario.runUntilIdle();
    scenario.deleteBefore(A, 1);
    scenario.runUntilIdle();
    scenario.restart(B);
    scenario.settle();
    scenario.elect(B, /* leaderEpoch= */ 2, B);
    scenario.runUntilIdle();

    long overtaking =
        scenario.produce(
            B,
            Acks.LEADER,
            idempotentBatch(PRODUCER + 1, /* producerEpoch= */ 0, /* sequence= */ 1, "second"));
    long next =
        scenario.produce(
            B,
            Acks.LEADER,
            idempotentBatch(PRODUCER, /* producerEpoch= */ 0, /* sequence= */ 1, "next"));
    scenario.runUntilIdle();

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(overtaking));
    assertEquals(1, offsetOf(next));
  }

  /** 1,000 producers fill two pages of the leader's response exactly, and 1,001 begin a third. */
  @ParameterizedTest
  @ValueSource(ints = {1, 1_000, 1_001})
  void a_replica_that_caught_up_after_a_record_deletion_recognizes_the_retries_of_deleted_batches(
      int producers) {
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    for (int id = 0; id < producers; id++) {
      writeFirstBatch(A, id);
    }
    scenario.deleteBefore(A, producers);
    scenario.runUntilIdle();
    scenario.restart(B);
    scenario.settle();
    scenario.elect(B, /* leaderEpoch= */ 2, B);
    scenario.runUntilIdle();

    for (int id = 0; id < producers; id++) {
      assertEquals(id, offsetOf(writeFirstBatch(B, id)));
    }
    assertEquals(producers, scenario.replica(B).endOffset());
  }

  private long writeFirstBatch(int leader, long producerId) {
    long write =
        scenario.produce(
            leader,
            Acks.LEADER,
            idempotentBatch(producerId, /* producerEpoch= */ 0, /* sequence= */ 0, "m"));
    scenario.runUntilIdle();
    return write;
  }

  @Test
  void an_in_sync_replica_that_is_elected_right_after_restarting_its_log_recognizes_a_retry() {
    scenario = new ReplicaScenario(A, B).minInsync(1);
    var batch = idempotentBatch(PRODUCER, /* producerEpoch= */ 0, /* sequence= */ 0, "m");
    var stored = ParsedBatches.assignOffsets(RecordBatches.parse(batch), 0, /* leaderEpoch= */ 0);
    scenario
        .replica(A)
        .with(
            new LogEvent.BatchesAppended(RecordBatches.join(stored.list()), /* highWatermark= */ 0))
        .with(new LogEvent.LogRestarted(1));
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();

    assertEquals(0, offsetOf(writeFirstBatch(A, PRODUCER)));
  }

  @Test
  void a_leader_without_the_start_of_the_log_lets_no_batch_overtake_a_rejected_batch() {
    leadWithoutTheFirstRecords(2);
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(write(Acks.ALL, 7, "m")));
    assertWriteIsRejected(8);
    long retry = write(Acks.LEADER, 7, "m");
    scenario.runUntilIdle();

    assertEquals(7, offsetOf(retry));
  }

  @ParameterizedTest
  @ValueSource(ints = {A, B})
  void a_batch_rejected_before_the_replica_became_leader_is_not_overtaken_by_the_next_batch(
      int leader) {
    leadWithoutTheFirstRecords(1);
    scenario.elect(leader, /* leaderEpoch= */ 1, leader);
    assertTrue(scenario.errorOf(write(Acks.LEADER, 0, "m")).isRetriable());
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.runUntilIdle();
    long early = write(Acks.LEADER, 1, "m");
    long retry = write(Acks.LEADER, 0, "m");
    scenario.runUntilIdle();

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, scenario.errorOf(early));
    assertEquals(7, offsetOf(retry));
  }

  @Test
  void
      a_producer_that_abandons_a_rejected_batch_can_continue_with_the_next_sequence_number_after_a_timeout() {
    assertWriteIsRejected(5);
    scenario.advanceMs(6_000);
    assertWriteIsRejected(6);
    scenario.advanceMs(6_000);
    assertWriteIsRejected(6);
    long retry = write(Acks.LEADER, 6, "m");
    scenario.runUntilIdle();

    assertEquals(0, offsetOf(retry));
  }

  @Test
  void sequence_numbers_wrap_to_zero_after_the_maximum() {
    assertWriteIsRejected(Integer.MAX_VALUE - 1);
    write(Acks.LEADER, Integer.MAX_VALUE - 1, "last but one", "last");
    long wrapped = write(Acks.LEADER, 0, "first again");
    scenario.runUntilIdle();

    assertEquals(2, offsetOf(wrapped));
  }

  @Test
  void a_batch_may_span_the_sequence_wraparound() {
    assertWriteIsRejected(Integer.MAX_VALUE);
    write(Acks.LEADER, Integer.MAX_VALUE, "last", "first again");
    long next = write(Acks.LEADER, 1, "second");
    scenario.runUntilIdle();

    assertEquals(2, offsetOf(next));
  }

  @Test
  void an_older_producer_epoch_is_rejected_and_a_newer_epoch_must_start_at_sequence_number_zero() {
    write(Acks.LEADER, 0, "m");
    long late =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(PRODUCER, /* producerEpoch= */ 1, /* sequence= */ 1, "not the first"));
    long first =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(PRODUCER, /* producerEpoch= */ 1, /* sequence= */ 0, "the first"));
    scenario.runUntilIdle();
    long older = write(Acks.LEADER, 1, "of epoch 0");

    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, scenario.errorOf(late));
    assertEquals(1, offsetOf(first));
    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, scenario.errorOf(older));
  }

  @Test
  void the_backlog_of_unwritten_bytes_is_bounded() {
    scenario = new ReplicaScenario(new ReplicaSettingsBuilder().pendingMaxBytes(2_000).build(), A);
    a = scenario.replica(A);
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.runUntilIdle();
    String large = "x".repeat(1_500);
    scenario.produce(A, Acks.LEADER, large);

    long rejected = scenario.produce(A, Acks.LEADER, large);
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, scenario.errorOf(rejected));
    scenario.runUntilIdle();
    long accepted = scenario.produce(A, Acks.LEADER, large);
    scenario.runUntilIdle();

    assertEquals(1, offsetOf(accepted));
  }

  private void leadWithMemory(long bytes) {
    a.core.setMemoryAccount(new ReplicaMemoryAccount(new MemoryBudget(bytes), "orders"));
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
  }

  @Test
  void the_memory_budget_of_the_node_also_bounds_the_unwritten_bytes() {
    leadWithMemory(10_000);
    write(Acks.LEADER, 0, "x".repeat(1_500));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, scenario.errorOf(write(Acks.LEADER, 1, "m")));

    scenario.runUntilIdle();
    long accepted = write(Acks.LEADER, 1, "m");
    scenario.runUntilIdle();
    assertEquals(1, offsetOf(accepted));
  }

  @Test
  void
      when_producer_state_memory_is_full_new_producers_are_rejected_and_known_producers_are_accepted() {
    leadWithMemory(20_000);
    long last = 0;
    for (int producer = 0; producer < 40; producer++) {
      last =
          scenario.produce(
              A,
              Acks.LEADER,
              idempotentBatch(producer, /* producerEpoch= */ 0, /* sequence= */ 0, "m"));
      scenario.runUntilIdle();
    }
    long known = write(Acks.LEADER, 1, "m");
    scenario.runUntilIdle();

    assertEquals(ErrorCode.MEMORY_FULL, scenario.errorOf(last));
    assertEquals(ErrorCode.NONE, scenario.errorOf(known));
  }

  private ErrorCode firstWriteOf(int producer) {
    long write =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(producer, /* producerEpoch= */ 0, /* sequence= */ 0, "m"));
    scenario.runUntilIdle();
    return scenario.errorOf(write);
  }

  private void passHours(int hours) {
    for (int i = 0; i < hours; i++) {
      scenario.advanceMs(3_600_000);
      scenario.runUntilIdle();
    }
  }

  @Test
  void when_memory_is_full_producers_idle_for_a_day_expire_and_active_producers_are_kept() {
    leadWithMemory(20_000);
    for (int producer = 100; producer < 140; producer++) {
      firstWriteOf(producer);
    }
    passHours(24);
    assertEquals(ErrorCode.MEMORY_FULL, firstWriteOf(200));
    scenario.produce(
        A,
        Acks.LEADER,
        idempotentBatch(/* producerId= */ 100, /* producerEpoch= */ 0, /* sequence= */ 1, "m"));
    passHours(1);

    assertEquals(ErrorCode.NONE, firstWriteOf(200));
    assertEquals(Set.of(100L, 200L), a.core.log().producers().asMap().keySet());
    long resumed =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(/* producerId= */ 101, /* producerEpoch= */ 0, /* sequence= */ 1, "m"));
    scenario.runUntilIdle();
    assertEquals(ErrorCode.NONE, scenario.errorOf(resumed));
  }

  @Test
  void with_enough_memory_no_producer_expires() {
    leadWithMemory(1 << 20);
    for (int producer = 100; producer < 140; producer++) {
      firstWriteOf(producer);
    }
    passHours(50);

    assertEquals(40, a.core.log().producers().asMap().size());
  }

  @Test
  void a_produce_request_with_two_batches_is_rejected() {
    ByteBuffer both = ScenarioBatches.joined(batch("a"), batch("b"));

    assertEquals(ErrorCode.INVALID_REQUEST, scenario.errorOf(scenario.produce(A, Acks.ALL, both)));
  }

  @Test
  void an_acks_all_produce_that_the_followers_do_not_acknowledge_times_out() {
    long written = scenario.produce(A, Acks.ALL, "m");
    scenario.runUntilIdle();

    scenario.advanceMs(30_000);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, scenario.errorOf(written));
  }

  @Test
  void after_a_log_failure_pending_and_new_produces_fail_with_not_leader_or_follower() {
    long written = scenario.produce(A, Acks.LEADER, "m");

    scenario.input(A, new ReplicaInput.LogFailed());
    scenario.sendViewTo(A);

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.errorOf(written));
    long after = scenario.produce(A, Acks.LEADER, "m");
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.errorOf(after));
  }

  @Test
  void produces_are_rejected_until_the_start_of_the_leader_epoch_is_flushed() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);

    long early = scenario.produce(A, Acks.LEADER, "m");

    assertEquals(ErrorCode.LEADER_NOT_AVAILABLE, scenario.errorOf(early));
  }
}
