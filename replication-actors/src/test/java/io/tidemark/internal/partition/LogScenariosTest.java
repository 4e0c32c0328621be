package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.appended;
import static io.tidemark.internal.partition.ScenarioBatches.idempotentBatch;
import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.partition.ScenarioBatches.records;
import static io.tidemark.internal.partition.ScenarioReplica.epochEntry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Scenarios 27, 32 to 35, 40, 42, 48 and 50: logs that end, start or were written elsewhere. */
class LogScenariosTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  /**
   * Scenario s27: a leader that was replaced. A deposed leader can neither commit records nor
   * change the ISR, and truncates its uncommitted records when it returns.
   */
  @Test
  void s27_a_deposed_leader_commits_nothing_and_truncates_its_suffix() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B, C);
    scenario.settle();
    scenario.produce(A, Acks.ALL, "committed");
    scenario.settle();
    scenario.isolate(A);
    long lost = scenario.produce(A, Acks.ALL, "lost");
    scenario.settle();

    scenario.elect(B, /* leaderEpoch= */ 2, B, C);
    scenario.settle();
    long kept = scenario.produce(B, Acks.ALL, "kept");
    scenario.settle();
    assertEquals(1, a.highWatermark());
    assertNull(scenario.produceResponse(lost));
    assertEquals(ErrorCode.NONE, scenario.errorOf(kept));
    scenario.heal(A);
    scenario.settle();

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.errorOf(lost));
    assertEquals(List.of("0@1 committed", "1@2 kept"), a.log());
    assertEquals(List.of(B, C, A), scenario.state().isr());
  }

  /**
   * Scenario s32: an empty disk. A follower without data starts copying at the leader's log start
   * offset, and is not in sync until it has caught up.
   */
  @Test
  void s32_a_follower_with_an_empty_disk_starts_at_the_log_start_offset_of_the_leader() {
    a.startingAt(100);
    a.inEpoch(0).withBatchUpTo(110).withHighWatermark(110);
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    assertEquals(100, b.startOffset());
    scenario.settle();

    assertEquals(a.log(), b.log());
    assertTrue(scenario.proposals.peek().isr().contains(B));
  }

  @Test
  void s32_an_empty_follower_is_not_in_sync_before_it_has_caught_up() {
    a.startingAt(100);
    a.inEpoch(0).withBatchUpTo(105).withBatchUpTo(110).withHighWatermark(110);
    b.startingAt(100);
    scenario.pauseController();
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();

    scenario.fetchAs(B, A, /* offset= */ 100, /* lastEpoch= */ -1);
    scenario.fetchAs(B, A, /* offset= */ 105, /* lastEpoch= */ 0);
    assertTrue(scenario.proposals.isEmpty());
    scenario.fetchAs(B, A, /* offset= */ 110, /* lastEpoch= */ 0);

    assertEquals(List.of(A, B), scenario.proposals.peek().isr());
  }

  /**
   * Scenario s33: the log starts inside a batch. A follower can still copy the log when the
   * leader's log start offset lies in the middle of a batch.
   */
  @Test
  void s33_an_empty_follower_appends_a_batch_that_spans_the_log_start_offset() {
    a.inEpoch(0).withBatchUpTo(3).withBatchUpTo(9).withHighWatermark(9);
    a.with(new LogStartAdvanced(5));
    scenario.elect(A, /* leaderEpoch= */ 1, A);

    scenario.settle();

    assertEquals(5, b.startOffset());
    assertEquals(9, b.endOffset());
    assertEquals(List.of(epochEntry(0, /* startOffset= */ 5)), b.epochs());
    assertEquals(a.log(), b.log());
  }

  @Test
  void s33_a_follower_whose_log_ends_inside_the_batch_at_the_log_start_continues_after_it() {
    a.inEpoch(0).withBatchUpTo(3).withBatchUpTo(9).withHighWatermark(9);
    a.with(new LogStartAdvanced(5));
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(3);
    scenario.elect(A, /* leaderEpoch= */ 1, A);

    scenario.settle();

    assertEquals(5, b.startOffset());
    assertEquals(a.log(), b.log());
  }

  @Test
  void a_diverged_follower_does_not_serve_offsets_that_the_leader_has_deleted() {
    a.inEpoch(0).withBatchUpTo(3).inEpoch(1).withBatchUpTo(9).withHighWatermark(9);
    a.with(new LogStartAdvanced(9));
    b.inEpoch(0).withBatchUpTo(9).withHighWatermark(3);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.produce(A, Acks.LEADER, "next");
    scenario.runUntilIdle();

    assertEquals(9, b.startOffset());
    assertEquals(a.log(), b.log());
  }

  @Test
  void a_reader_waiting_at_a_follower_does_not_get_records_deleted_in_the_meantime() {
    a.inEpoch(0).withBatchUpTo(3).inEpoch(1).withBatchUpTo(9).withHighWatermark(9);
    a.with(new LogStartAdvanced(9));
    b.inEpoch(0).withBatchUpTo(9).withHighWatermark(3);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    long waiting = scenario.read(B, /* offset= */ 3, /* maxWaitMs= */ 60_000);
    scenario.produce(A, Acks.LEADER, "next");
    scenario.settle();

    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.fetchResponse(waiting).error());
  }

  @Test
  void a_follower_that_diverged_below_the_leader_log_start_keeps_no_batch_that_spans_it() {
    a.inEpoch(0).withBatchUpTo(2).inEpoch(1).withBatchUpTo(9).withHighWatermark(9);
    a.with(new LogStartAdvanced(5));
    b.inEpoch(0).withBatchUpTo(4).withBatchUpTo(9).withHighWatermark(2);
    scenario.elect(A, /* leaderEpoch= */ 2, A);

    scenario.settle();

    assertEquals(5, b.startOffset());
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s34: the follower's log starts later than the leader's. The follower keeps its own log
   * start offset, and serves no records below it.
   */
  @Test
  void s34_a_follower_whose_log_starts_later_keeps_its_start_and_serves_nothing_below_it() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    b.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    b.with(new LogStartAdvanced(4));
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.settle();
    assertEquals(4, b.startOffset());

    scenario.elect(B, /* leaderEpoch= */ 2, B);
    scenario.settle();

    long below = scenario.read(B, /* offset= */ 3, /* maxWaitMs= */ 0);
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.fetchResponse(below).error());
  }

  /**
   * Scenario s35: a follower is ahead. After an unclean election, a follower with more records than
   * the leader truncates them, logs a warning and keeps running.
   */
  @Test
  void s35_a_follower_ahead_of_an_unclean_leader_truncates_warns_and_keeps_running() {
    a.inEpoch(0).withBatchUpTo(8).withHighWatermark(8);
    b.inEpoch(0).withBatchUpTo(8).withBatchUpTo(12).withHighWatermark(12);
    scenario.electUncleanly(A, /* leaderEpoch= */ 1);

    scenario.settle();

    assertEquals(8, b.endOffset());
    assertThat(b.warnings.toString()).contains("4 records below the high watermark are lost");
    scenario.produce(A, Acks.LEADER, "goes on");
    scenario.settle();
    assertEquals(a.log(), b.log());
  }

  @Test
  void
      s35_a_follower_whose_log_starts_beyond_the_end_of_an_unclean_leader_refetches_the_whole_log() {
    a.inEpoch(0).withBatchUpTo(8).withHighWatermark(8);
    b.startingAt(20);
    b.inEpoch(1).withBatchUpTo(25).withHighWatermark(25);
    scenario.electUncleanly(A, /* leaderEpoch= */ 2);

    scenario.settle();

    assertEquals(8, b.endOffset());
    scenario.produce(A, Acks.LEADER, "goes on");
    scenario.settle();
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s40: a rejected append. A batch that is too large or out of sequence changes neither
   * the log nor the producer's next sequence number.
   */
  @Test
  void s40_a_rejected_produce_changes_neither_the_log_nor_the_expected_sequence_number() {
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.runUntilIdle();
    scenario.produce(
        A,
        Acks.LEADER,
        idempotentBatch(/* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 0, "first"));
    scenario.runUntilIdle();
    var before = a.disk.state();

    long gap =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(/* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 5, "gap"));
    long large = scenario.produce(A, Acks.LEADER, "x".repeat(2 << 20));
    scenario.runUntilIdle();

    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, scenario.errorOf(gap));
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, scenario.errorOf(large));
    assertEquals(before, a.disk.state());
    long next =
        scenario.produce(
            A,
            Acks.LEADER,
            idempotentBatch(
                /* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 1, "next"));
    scenario.runUntilIdle();
    assertEquals(ErrorCode.NONE, scenario.errorOf(next));
  }

  /**
   * Scenario s42: a retry across a failover. The new leader recognises a batch that it has already
   * replicated, and answers with the original offset instead of appending a duplicate.
   */
  @Test
  void s42_a_produce_retried_after_a_failover_gets_the_original_offset() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    scenario.produce(
        A,
        Acks.ALL,
        idempotentBatch(/* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 0, "once"));
    scenario.settle();
    scenario.crash(A);
    scenario.elect(B, /* leaderEpoch= */ 1, B, C);
    scenario.settle();

    long retry =
        scenario.produce(
            B,
            Acks.ALL,
            idempotentBatch(
                /* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 0, "once"));
    scenario.settle();

    assertEquals(ErrorCode.NONE, scenario.errorOf(retry));
    assertEquals(0, scenario.produceResponse(retry).baseOffset());
    assertEquals(List.of("0@0 once"), b.log());
  }

  /**
   * Scenario s48: reading from a follower. A consumer waits for records that the follower has but
   * does not know to be committed, and returns to the leader with its position unchanged if the
   * offset is out of range.
   */
  @Test
  void
      s48_a_consumer_fetch_at_a_follower_waits_between_the_high_watermark_and_the_log_end_offset() {
    a.inEpoch(0).withBatchUpTo(12).withHighWatermark(10);
    b.inEpoch(0).withBatchUpTo(10).withBatchUpTo(12).withHighWatermark(10);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.crash(A);

    long waiting = scenario.read(B, /* offset= */ 12, /* maxWaitMs= */ 500);
    long between = scenario.read(B, /* offset= */ 10, /* maxWaitMs= */ 0);
    long beyond = scenario.read(B, /* offset= */ 13, /* maxWaitMs= */ 500);

    assertNull(scenario.fetchResponse(waiting));
    assertEquals(ErrorCode.NONE, scenario.fetchResponse(between).error());
    assertFalse(scenario.fetchResponse(between).records().hasRemaining());
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.fetchResponse(beyond).error());
    scenario.advanceMs(500);
    assertFalse(scenario.fetchResponse(waiting).records().hasRemaining());
  }

  /**
   * Scenario s50: reading at the high watermark. A consumer receives no uncommitted records, even
   * if the leader's log already contains them.
   */
  @Test
  void s50_a_consumer_at_the_high_watermark_gets_no_uncommitted_records() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);
    scenario.produce(A, Acks.LEADER, "r10", "r11", "r12");
    scenario.runUntilIdle();

    long reader = scenario.read(A, /* offset= */ 10, /* maxWaitMs= */ 0);

    assertEquals(10, a.highWatermark());
    assertFalse(scenario.fetchResponse(reader).records().hasRemaining());
  }

  @Test
  void a_request_with_another_topic_id_is_rejected() {
    PartitionId other = new PartitionId(new UUID(8, 8), 0);
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.runUntilIdle();

    long fetch =
        scenario.sendRequest(
            A,
            FetchRequest.forConsumer(
                other,
                /* leaderEpoch= */ 0,
                /* offset= */ 0,
                /* maxWaitMs= */ 0,
                /* maxBytes= */ 1));
    ProduceRequest request = new ProduceRequest(other, Acks.LEADER, ScenarioBatches.batch("m"));
    scenario.input(
        A,
        new ReplicaInput.RequestReceived(
            /* token= */ -1, request, /* internal= */ false, /* wallClockMs= */ 0));
    scenario.runUntilIdle();

    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID, scenario.fetchResponse(fetch).error());
    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID, scenario.errorOf(-1));
    assertEquals(0, a.endOffset());
  }

  @Test
  void a_follower_that_lost_its_last_write_in_a_power_loss_fetches_it_again() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    scenario.produce(A, Acks.ALL, "kept");
    scenario.settle();
    scenario.crash(B);
    b.disk.loseNewestEvents(1);
    scenario.elect(A, /* leaderEpoch= */ 1, A, C);
    scenario.restart(B);

    scenario.settle();

    assertEquals(a.log(), b.log());
  }

  @Test
  void a_fetch_can_start_at_the_second_batch_of_a_journal_event() {
    a.with(
        appended(
            0,
            numberedBatch(/* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 4),
            numberedBatch(/* epoch= */ 0, /* baseOffset= */ 4, /* count= */ 3)));
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.settle();

    long reader = scenario.read(A, /* offset= */ 4, /* maxWaitMs= */ 0);

    assertEquals(
        List.of("4@0 r4", "5@0 r5", "6@0 r6"), records(scenario.fetchResponse(reader).records()));
  }
}
