package io.tidemark.internal.partition.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioDisk;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.wire.WireSerializer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Where logs start: retention, deleted records, and offsets by time. */
class LogStartOffsetTrackerTest {
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  /** Of every record in these logs. */
  private static final long WRITTEN_AT = ScenarioDisk.WRITTEN_AT;

  private static final int LARGE = 600_000;
  private static final long DAY = Duration.ofDays(1).toMillis();

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  private void write(int records) {
    for (int i = 0; i < records; i++) {
      scenario.produce(A, Acks.ALL, "x".repeat(LARGE));
      scenario.settle();
    }
  }

  private void checkRetention(int replica, long wallClockMs) {
    scenario.input(replica, new ReplicaInput.CheckRetention(wallClockMs, false));
  }

  @Test
  void a_provisional_leader_does_not_confirm_a_deletion_that_its_successor_could_undo() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.isolate(A);
    scenario.minInsync(2).electProvisionally(A, /* leaderEpoch= */ 1);
    scenario.sendViewTo(A);
    scenario.settle();

    long request = scenario.deleteBefore(A, 5);
    scenario.settle();
    scenario.advanceMs(Duration.ofMinutes(1).toMillis());

    assertEquals(5, a.startOffset());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, scenario.deleteRecordsResponse(request).error());
  }

  @Test
  void a_deletion_is_not_confirmed_while_an_eligible_replica_outside_the_isr_could_undo_it() {
    scenario.isolate(C);
    scenario.minInsync(2).elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    write(3);
    scenario.isolate(B);
    scenario.advanceMs(Duration.ofMinutes(1).toMillis());
    scenario.moveToElr(B);

    long request = scenario.deleteBefore(A, 2);
    scenario.settle();
    scenario.advanceMs(Duration.ofMinutes(1).toMillis());

    assertEquals(2, a.startOffset());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, scenario.deleteRecordsResponse(request).error());
  }

  @Test
  void size_retention_keeps_at_least_the_configured_bytes_and_followers_apply_it_too() {
    scenario
        .withRetention(/* bytes= */ 2L * LARGE, ReplicaTopicConfig.UNLIMITED)
        .elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(8);

    checkRetention(A, WRITTEN_AT);
    scenario.settle();
    write(1);

    assertEquals(6, a.startOffset());
    assertEquals(6, b.startOffset());
    assertEquals(a.log(), b.log());
  }

  @Test
  void size_retention_of_a_fast_growing_log_does_not_wait_for_the_periodic_check() {
    scenario
        .withRetention(/* bytes= */ 2L * LARGE, ReplicaTopicConfig.UNLIMITED)
        .elect(A, /* leaderEpoch= */ 0, A);
    scenario.settle();
    int enough = (64 << 20) / LARGE + 1;

    write(enough - 2);
    assertEquals(0, a.startOffset());
    write(2);

    assertThat(a.startOffset()).as(a.startOffset() + " of " + enough).isGreaterThan(enough - 6);
  }

  @Test
  void time_retention_deletes_all_expired_records() {
    scenario
        .withRetention(ReplicaTopicConfig.UNLIMITED, /* millis= */ 1_000)
        .elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(3);

    checkRetention(A, WRITTEN_AT + 1_000);
    scenario.runUntilIdle();
    assertEquals(0, a.startOffset());
    checkRetention(A, scenario.wallClockMs() + 1_001);
    scenario.settle();
    write(1);

    assertEquals(3, a.startOffset());
    assertEquals(3, b.startOffset());
  }

  @Test
  void a_record_with_a_far_future_timestamp_does_not_block_time_retention() {
    scenario
        .withRetention(ReplicaTopicConfig.UNLIMITED, /* millis= */ 1_000)
        .elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    RecordBatchBuilder odd = new RecordBatchBuilder(Compression.NONE, 64);
    odd.append(WRITTEN_AT * 1_000, null, ByteBuffer.allocate(LARGE), List.of());
    scenario.produce(A, Acks.ALL, odd.build(0, -1));
    write(5);

    checkRetention(A, scenario.wallClockMs() + 1_001);
    scenario.settle();

    assertEquals(a.endOffset(), a.startOffset());
  }

  private void withDailyRecords(ScenarioReplica replica, int days) {
    for (int day = 0; day < days; day++) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
      builder.append(/* timestamp= */ 0, null, ByteBuffer.allocate(8), List.of());
      replica.with(
          new BatchesAppended(builder.build(day, 0), day + 1)
              .withWriteTime(WRITTEN_AT - (days - day) * DAY));
    }
  }

  @Test
  void a_replica_that_has_copied_old_records_expires_them_in_time_when_it_leads() {
    withDailyRecords(a, 400);
    scenario
        .withRetention(ReplicaTopicConfig.UNLIMITED, 30 * DAY)
        .elect(A, /* leaderEpoch= */ 1, A);
    scenario.settle();
    assertEquals(400, b.endOffset());

    scenario.elect(B, /* leaderEpoch= */ 2, A, B);
    scenario.settle();
    checkRetention(B, WRITTEN_AT);
    scenario.settle();

    assertThat(b.startOffset()).isBetween(400L - 33, 400L - 30);
  }

  @Test
  void the_times_for_a_follower_fit_into_the_header_of_a_response_and_cover_all_records() {
    for (int offset = 0; offset < 200; offset++) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
      builder.append(/* timestamp= */ 0, null, ByteBuffer.allocate(8), List.of());
      long ageMs = (long) (1_000 * Math.pow(1.1, 200 - offset));
      a.with(
          new BatchesAppended(builder.build(offset, 0), offset).withWriteTime(WRITTEN_AT - ageMs));
    }

    List<DatedRange> times = LogResponses.originalTimes(a.disk.state(), /* fromOffset= */ 0);

    assertThat(a.disk.state().timeline().size()).isGreaterThan(times.size());
    assertThat(DatedRange.sizeOf(times)).isLessThan(WireSerializer.OVERHEAD_BYTES - 512);
    assertEquals(200, times.getLast().endOffset());
  }

  @Test
  void a_new_leader_checks_retention_without_waiting_for_the_interval() {
    List<Integer> checkedBy = new ArrayList<>();
    scenario.effectInterceptor =
        (replica, effect) ->
            effect instanceof ReplicaEffect.CheckRetention && checkedBy.add(replica.id);

    scenario.withRetention(ReplicaTopicConfig.UNLIMITED, DAY).elect(B, /* leaderEpoch= */ 0, A, B);
    scenario.settle();

    assertEquals(List.of(B), checkedBy);
  }

  @Test
  void the_leader_warns_once_if_a_future_timestamp_keeps_expired_records() {
    scenario.withRetention(ReplicaTopicConfig.UNLIMITED, 1_000).elect(A, /* leaderEpoch= */ 0, A);
    scenario.settle();
    RecordBatchBuilder future = new RecordBatchBuilder(Compression.NONE, 64);
    future.append(WRITTEN_AT + 100 * DAY, null, ByteBuffer.allocate(8), List.of());
    scenario.produce(A, Acks.ALL, future.build(0, -1));
    write(1);

    checkRetention(A, WRITTEN_AT + DAY);
    checkRetention(A, WRITTEN_AT + 2 * DAY);
    scenario.settle();

    assertEquals(0, a.startOffset());
    assertThat(a.warnings).singleElement().asString().contains("near offset 0");
  }

  @Test
  void retention_never_goes_beyond_the_high_watermark() {
    scenario.pauseController();
    scenario.withRetention(/* bytes= */ 1, /* millis= */ 1).elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(2);
    scenario.isolate(B);
    scenario.produce(A, Acks.LEADER, "not committed");
    scenario.settle();

    checkRetention(A, Long.MAX_VALUE);
    scenario.settle();

    assertEquals(2, a.highWatermark());
    assertEquals(2, a.startOffset());
  }

  @Test
  void no_records_are_deleted_without_retention_or_by_a_follower_on_its_own() {
    scenario
        .withRetention(ReplicaTopicConfig.UNLIMITED, ReplicaTopicConfig.UNLIMITED)
        .elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(3);
    checkRetention(A, Long.MAX_VALUE);
    scenario.settle();
    assertEquals(0, a.startOffset());

    scenario.withRetention(/* bytes= */ 1, /* millis= */ 1).elect(A, /* leaderEpoch= */ 0, A, B, C);
    checkRetention(B, Long.MAX_VALUE);
    scenario.settle();

    assertEquals(0, b.startOffset());
  }

  @Test
  void a_new_log_start_is_written_after_the_pending_append() {
    scenario
        .withRetention(ReplicaTopicConfig.UNLIMITED, /* millis= */ 1)
        .elect(A, /* leaderEpoch= */ 0, A);
    scenario.settle();
    write(1);
    scenario.produce(A, Acks.LEADER, "in flight");

    checkRetention(A, Long.MAX_VALUE);
    scenario.produce(A, Acks.LEADER, "behind it");
    scenario.settle();

    assertEquals(1, a.startOffset());
    assertEquals(3, a.endOffset());
  }

  @Test
  void a_follower_adopts_the_leader_log_start_at_once_because_it_is_committed() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(8));
    b.inEpoch(0).withBatchUpTo(10).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);
    scenario.deliver(scenario.intercept(p -> p.from() == B));
    scenario.deliver(scenario.intercept(p -> p.to() == B));
    assertTrue(b.disk.isWriting());

    scenario.completeWrite(B);

    assertEquals(8, b.startOffset());
    assertEquals(10, b.highWatermark());
  }

  @Test
  void delete_records_is_answered_when_the_new_log_start_is_durable() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(4);
    scenario.pauseDisks();

    long deletion = scenario.deleteBefore(A, 3);
    assertNull(scenario.deleteRecordsResponse(deletion));
    scenario.resumeDisks();
    scenario.settle();

    assertEquals(3, scenario.deleteRecordsResponse(deletion).logStartOffset());
    assertEquals(3, b.startOffset());
    long below = scenario.read(A, /* offset= */ 2, /* maxWaitMs= */ 0);
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.fetchResponse(below).error());
  }

  @Test
  void offset_minus_one_deletes_all_committed_records_and_a_repeated_deletion_succeeds() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(2);

    long all = scenario.deleteBefore(A, -1);
    scenario.settle();
    long again = scenario.deleteBefore(A, 1);

    assertEquals(2, scenario.deleteRecordsResponse(all).logStartOffset());
    assertEquals(2, scenario.deleteRecordsResponse(again).logStartOffset());
  }

  @Test
  void
      a_deletion_waits_for_the_in_sync_follower_so_that_the_records_stay_deleted_after_a_failover() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    write(4);
    scenario.isolate(B);

    long deletion = scenario.deleteBefore(A, 3);
    scenario.settle();
    assertNull(scenario.deleteRecordsResponse(deletion));
    scenario.heal(B);
    scenario.advanceMs(
        ReplicaSettings.DEFAULT.requestTimeoutMs() + ReplicaSettings.IDLE_WAIT_MAX_MS);
    scenario.settle();

    assertEquals(3, scenario.deleteRecordsResponse(deletion).logStartOffset());
    assertEquals(3, b.startOffset());

    scenario.crash(A);
    scenario.elect(B, /* leaderEpoch= */ 1, B);
    scenario.settle();
    long readOfDeletedRecord = scenario.read(B, /* offset= */ 2, /* maxWaitMs= */ 0);
    scenario.runUntilIdle();

    assertEquals(3, scenario.listOffsets(B, Position.EARLIEST, -1).offset());
    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.errorOf(readOfDeletedRecord));
  }

  @Test
  void uncommitted_records_cannot_be_deleted() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(1);

    long beyond = scenario.deleteBefore(A, 2);
    long elsewhere = scenario.deleteBefore(B, 1);
    scenario.runUntilIdle();

    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.deleteRecordsResponse(beyond).error());
    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.deleteRecordsResponse(elsewhere).error());
    assertEquals(0, a.startOffset());
  }

  @Test
  void a_deletion_under_way_fails_when_leadership_ends() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(1);
    scenario.pauseDisks();
    long deletion = scenario.deleteBefore(A, 1);

    scenario.elect(B, /* leaderEpoch= */ 1, A, B, C);

    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, scenario.deleteRecordsResponse(deletion).error());
  }

  @Test
  void the_earliest_offset_is_the_log_start_offset() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(4));
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.settle();

    assertEquals(4, scenario.listOffsets(A, Position.EARLIEST, -1).offset());
  }

  @Test
  void a_timestamp_search_returns_the_first_undeleted_match_or_minus_one() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10).with(new LogStartAdvanced(4));
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.settle();

    ListOffsetsResponse found = scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT);
    assertEquals(4, found.offset());
    assertEquals(WRITTEN_AT, found.timestamp());
    ListOffsetsResponse none = scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT + 1);
    assertEquals(ErrorCode.NONE, none.error());
    assertEquals(-1, none.offset());
  }

  @Test
  void a_timestamp_search_finds_a_record_only_after_it_is_committed() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    write(1);
    scenario.pauseDisks();
    scenario.produce(A, Acks.LEADER, ScenarioBatches.batchWithTimestamp(WRITTEN_AT + 1));
    scenario.completeWrite(A);
    assertEquals(2, a.endOffset());

    assertEquals(-1, scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT + 1).offset());

    scenario.resumeDisks();
    scenario.settle();
    assertEquals(1, scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT + 1).offset());
  }

  @Test
  void s19_a_new_leader_reports_no_timestamp_miss_until_its_high_watermark_is_current() {
    a.inEpoch(0).withBatchUpTo(2).withBatchUpTo(5).withHighWatermark(2);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);

    assertEquals(0, scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT).offset());
    ListOffsetsResponse unknown = scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT + 1);
    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, unknown.error());
    scenario.settle();

    assertEquals(ErrorCode.NONE, scenario.listOffsets(A, Position.AT_TIME, WRITTEN_AT + 1).error());
  }
}
