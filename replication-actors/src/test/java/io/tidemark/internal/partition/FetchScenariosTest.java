package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.storedBatch;
import static io.tidemark.internal.partition.ScenarioReplica.epochEntry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.partition.model.ReplicaInput.ResponseReceived;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaScenario.Packet;
import io.tidemark.internal.replication.ReplicaSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scenarios 11 to 19: what a fetch and its answer may change, and what not. */
class FetchScenariosTest {
  private static final int CRC = 17;
  private static final int ATTRIBUTES = 21;
  private static final int LAST_OFFSET_DELTA = 23;
  private static final int RECORD_COUNT = 57;
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  private static FetchResponse response(long highWatermark, int epoch) {
    return FetchResponse.of(highWatermark, /* logStartOffset= */ 0, A, epoch);
  }

  private Packet fetchOf(int follower) {
    return scenario.intercept(p -> p.from() == follower && p.isRequest(FetchRequest.class));
  }

  private Packet responseTo(int follower) {
    return scenario.intercept(p -> p.to() == follower && p.isResponse(FetchResponse.class));
  }

  private static long requestIdOf(Packet response) {
    return response.requestId();
  }

  /**
   * Scenario s11: a diverging fetch. A fetch from a diverging log acknowledges nothing, because the
   * follower has different records at those offsets.
   */
  @Test
  void s11_a_diverging_fetch_does_not_advance_the_high_watermark() {
    scenario.pauseController();
    a.inEpoch(0).withBatchUpTo(17);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
    scenario.fetchAs(B, A, /* offset= */ 10, /* lastEpoch= */ 0);

    FetchResponse response = scenario.fetchAs(B, A, /* offset= */ 18, /* lastEpoch= */ 0);

    assertEquals(17, response.diverging().endOffset());
    assertEquals(10, a.highWatermark());
  }

  /**
   * Scenario s12: the high watermark of a diverging answer. A follower that is told to truncate
   * ignores the high watermark in that answer, which could otherwise mark the wrong records as
   * committed.
   */
  @Test
  void s12_a_follower_ignores_the_high_watermark_of_a_diverging_response() {
    a.inEpoch(0).withBatchUpTo(7).inEpoch(1).withBatch("x", "y", "z");
    b.inEpoch(0).withBatchUpTo(10).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);
    scenario.deliver(fetchOf(B));
    long requestId = requestIdOf(responseTo(B));

    scenario.input(B, new ResponseReceived(requestId, response(9, 1).divergingAt(0, 7)));
    scenario.completeWrite(B);

    assertEquals(7, b.endOffset());
    assertEquals(5, b.highWatermark());
  }

  /**
   * Scenario s13: a leader is demoted while it answers. If an answer contains batches of a newer
   * epoch than the follower knows, the follower appends only the batches before them.
   */
  @Test
  void s13_a_follower_does_not_append_batches_of_a_newer_leader_epoch_than_it_knows() {
    b.inEpoch(1).withBatchUpTo(5);
    a.inEpoch(1).withBatchUpTo(6);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);
    scenario.deliver(fetchOf(B));
    long requestId = requestIdOf(responseTo(B));
    ByteBuffer both = ScenarioBatches.joined(storedBatch(1, 5, "own"), storedBatch(2, 6, "newer"));

    scenario.input(B, new ResponseReceived(requestId, response(5, 1).withRecords(both)));
    scenario.completeWrite(B);

    assertEquals(6, b.endOffset());
    assertTrue(b.warnings.get(0).contains("epoch 2"), b.warnings.toString());
  }

  /**
   * Scenario s14: a late answer after a promotion. A replica that has become the leader drops the
   * answer to its last fetch, or, if it is already writing those records, finishes before it leads.
   */
  @Test
  void s14_a_fetch_response_that_arrives_after_the_promotion_to_leader_is_dropped() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m0");
    scenario.runUntilIdle();
    scenario.produce(A, Acks.LEADER, "late");
    scenario.completeWrite(A);
    Packet late = responseTo(B);
    long endBefore = b.endOffset();

    scenario.elect(B, /* leaderEpoch= */ 1, B);
    scenario.runUntilIdle();
    scenario.deliver(late);
    scenario.runUntilIdle();

    assertTrue(b.core.isLeader());
    assertEquals(endBefore, b.endOffset());
  }

  @Test
  void followers_write_in_parallel_with_the_leader_and_the_commit_waits_for_all() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B, C);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m0");

    for (int follower : List.of(B, C)) {
      scenario.deliver(responseTo(follower));
      scenario.completeWrite(follower);
      scenario.deliver(fetchOf(follower));
      assertEquals(1, scenario.replica(follower).endOffset());
    }

    assertTrue(a.disk.isWriting());
    assertEquals(0, a.endOffset());
    assertEquals(0, a.highWatermark());

    scenario.completeWrite(A);

    assertEquals(1, a.highWatermark());
  }

  @Test
  void a_follower_truncates_records_that_the_leader_sent_and_then_lost() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    long before = a.highWatermark();
    scenario.produce(A, Acks.LEADER, "lost");
    scenario.deliver(responseTo(B));
    scenario.completeWrite(B);
    assertEquals(before + 1, b.endOffset());

    scenario.crash(A);
    scenario.restart(A);
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    scenario.produce(A, Acks.LEADER, "new");
    scenario.settle();

    assertEquals(a.log(), b.log());
    assertEquals(before + 1, b.endOffset());
  }

  @Test
  void s14_a_promoted_follower_finishes_writing_its_fetched_records_before_it_leads() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m0");
    scenario.completeWrite(A);
    scenario.deliver(responseTo(B));
    assertTrue(b.disk.isWriting());

    scenario.elect(B, /* leaderEpoch= */ 1, B);
    assertFalse(b.core.isLeader());
    scenario.runUntilIdle();

    assertTrue(b.core.isLeader());
    assertEquals(
        List.of(epochEntry(0, /* startOffset= */ 0), epochEntry(1, /* startOffset= */ 1)),
        b.epochs());
  }

  /**
   * Scenario s15: repeated and reordered answers. A follower applies a duplicated answer only once,
   * and ignores the answer to an older fetch.
   */
  @Test
  void s15_a_duplicated_fetch_response_is_applied_once() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m0");
    scenario.completeWrite(A);
    Packet response = responseTo(B);

    scenario.deliver(response);
    scenario.deliver(response);
    scenario.settle();
    scenario.deliver(response);
    scenario.settle();

    assertEquals(a.log(), b.log());
    assertEquals(1, b.endOffset());
  }

  @Test
  void s15_a_follower_ignores_the_response_to_a_superseded_fetch() {
    b.inEpoch(0).withBatchUpTo(5);
    a.inEpoch(0).withBatchUpTo(5);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m5");
    scenario.completeWrite(A);
    Packet five = responseTo(B);
    scenario.advanceMs(ReplicaSettings.DEFAULT.requestTimeoutMs() + 10_000);

    scenario.input(
        B,
        new ResponseReceived(
            requestIdOf(five), response(9, 0).withRecords(storedBatch(0, 9, "m9"))));
    scenario.deliver(five);

    assertEquals(5, b.endOffset());
    scenario.settle();
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s16: an old fetch. A delayed fetch does not lower the high watermark, and a fetch from
   * before the follower's restart is rejected.
   */
  @Test
  void s16_a_delayed_fetch_does_not_lower_the_high_watermark() {
    a.inEpoch(0).withBatchUpTo(12);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
    scenario.fetchAs(B, A, /* offset= */ 12, /* lastEpoch= */ 0);

    scenario.fetchAs(B, A, /* offset= */ 8, /* lastEpoch= */ 0);

    assertEquals(12, a.highWatermark());
  }

  @Test
  void
      s16_a_fetch_with_an_older_broker_epoch_is_rejected_and_does_not_advance_the_high_watermark() {
    scenario.pauseController();
    a.inEpoch(0).withBatchUpTo(12);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.crash(B);
    scenario.crash(C);
    scenario.runUntilIdle();
    FetchRequest old =
        scenario.followerFetchRequest(B, /* offset= */ 12, /* lastEpoch= */ 0, /* maxWaitMs= */ 0);
    b.brokerEpoch++;
    scenario.fetchAs(B, A, /* offset= */ 4, /* lastEpoch= */ 0);

    FetchResponse response = scenario.fetch(A, old);

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, response.error());
    assertEquals(4, a.highWatermark());
  }

  /**
   * Scenario s17: a high watermark outside the log. Recovery clamps a stored high watermark to the
   * range between the log start offset and the log end offset.
   */
  @Test
  void s17_a_high_watermark_beyond_the_recovered_log_is_clamped_to_the_log_end() {
    b.inEpoch(0).withBatchUpTo(15).withHighWatermark(20);
    scenario.elect(A, /* leaderEpoch= */ 0, A);

    assertEquals(15, b.highWatermark());
  }

  @Test
  void s17_a_high_watermark_below_the_log_start_is_clamped_to_the_log_start() {
    b.inEpoch(0).withBatchUpTo(15).with(new LogStartAdvanced(10));
    b.withHighWatermark(3);
    scenario.elect(A, /* leaderEpoch= */ 0, A);

    assertEquals(10, b.highWatermark());
  }

  /**
   * Scenario s18: a high watermark goes back. A follower adopts a new leader's lower high
   * watermark, but keeps its records.
   */
  @Test
  void s18_a_follower_adopts_the_lower_high_watermark_of_a_new_leader_but_keeps_its_records() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(8);
    b.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B, C);
    scenario.crash(C);
    scenario.pauseController();
    scenario.settle();
    scenario.advanceMs(ReplicaSettings.DEFAULT.fetchMaxWaitMs());
    scenario.settle();

    assertEquals(8, a.highWatermark());
    assertEquals(8, b.highWatermark());
    assertEquals(10, b.endOffset());
  }

  /**
   * Scenario s19: a new leader does not know the latest offset. Until its high watermark reaches
   * the start of its epoch, the leader withholds the latest offset, which might be lower than its
   * predecessor reported.
   */
  @Test
  void s19_a_new_leader_withholds_the_latest_offset_until_its_high_watermark_is_current() {
    a.inEpoch(0).withBatchUpTo(5).withHighWatermark(2);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);

    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, scenario.latestOffset(A).error());
    scenario.settle();

    assertEquals(5, scenario.latestOffset(A).offset());
  }

  @Test
  void a_new_leader_rejects_a_backup_request_until_its_high_watermark_is_current() {
    a.inEpoch(0).withBatchUpTo(5).withHighWatermark(2);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.completeWrite(A);

    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, scenario.pauseCommitsForBackup(A, 1).error());
    scenario.settle();

    assertEquals(5, ((LogOffsets) scenario.pauseCommitsForBackup(A, 1)).highWatermark());
  }

  @Test
  void a_provisional_leader_reports_no_offsets_for_a_backup_because_its_log_may_be_short() {
    a.inEpoch(0).withBatchUpTo(10).withHighWatermark(10);
    scenario.isolate(A);
    scenario.minInsync(2).electProvisionally(A, /* leaderEpoch= */ 1);
    scenario.sendViewTo(A);
    scenario.settle();

    assertEquals(ErrorCode.OFFSET_NOT_AVAILABLE, scenario.pauseCommitsForBackup(A, 1).error());
  }

  @Test
  void a_fenced_eligible_replica_truncates_nothing_for_a_provisional_leader() {
    a.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5).withBatchUpTo(10);
    b.eligible = false;
    scenario.replica(C).eligible = false;

    scenario.minInsync(2).electProvisionally(A, /* leaderEpoch= */ 1);
    scenario.settle();
    assertEquals(10, b.endOffset());

    b.eligible = true;
    scenario.sendViews();
    scenario.settle();
    assertEquals(5, b.endOffset());
  }

  @Test
  void a_fetched_batch_with_an_invalid_record_count_and_offset_delta_is_not_appended() {
    a.inEpoch(0).withBatchUpTo(5);
    b.inEpoch(0).withBatchUpTo(5);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.completeWrite(A);
    scenario.deliver(fetchOf(B));
    long requestId = requestIdOf(responseTo(B));
    ByteBuffer backwards = storedBatch(0, 5, "m");
    backwards.putInt(LAST_OFFSET_DELTA, -1).putInt(RECORD_COUNT, 0);
    CRC32C crc = new CRC32C();
    crc.update(backwards.slice(ATTRIBUTES, backwards.limit() - ATTRIBUTES));
    backwards.putInt(CRC, (int) crc.getValue());

    scenario.input(B, new ResponseReceived(requestId, response(5, 0).withRecords(backwards)));

    assertFalse(b.disk.isWriting());
    assertEquals(1, b.warnings.size());
  }

  /**
   * Scenario s39: a log is damaged. Damaged data on disk is detected and never served, and a
   * follower fetches a batch again if its checksum does not match.
   */
  @Test
  void s39_a_fetched_batch_with_a_wrong_checksum_is_rejected_and_fetched_again() {
    a.inEpoch(0).withBatchUpTo(5).withBatchUpTo(6);
    b.inEpoch(0).withBatchUpTo(5);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.completeWrite(A);
    scenario.deliver(fetchOf(B));
    long requestId = requestIdOf(responseTo(B));
    ByteBuffer damaged = storedBatch(0, 5, "m5");
    damaged.put(damaged.limit() - 2, (byte) 'x');

    scenario.input(B, new ResponseReceived(requestId, response(5, 0).withRecords(damaged)));

    assertFalse(b.disk.isWriting());
    assertEquals(5, b.endOffset());
    assertTrue(b.warnings.get(0).startsWith("rejected"), b.warnings.toString());
    assertFollowerFetchesAgainFrom(5);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 6})
  void a_batch_with_a_wrong_base_offset_is_not_appended(int baseOffset) {
    long requestId = fetchAtFiveOfEightCommittedRecords();

    scenario.input(
        B,
        new ResponseReceived(
            requestId, response(8, 0).withRecords(storedBatch(0, baseOffset, "x"))));

    assertFalse(b.disk.isWriting());
    assertThat(b.warnings).anyMatch(it -> it.contains(baseOffset + " where 5 is expected"));
    assertFollowerFetchesAgainFrom(5);
  }

  @Test
  void a_followers_high_watermark_is_capped_at_its_log_end_while_it_catches_up() {
    long requestId = fetchAtFiveOfEightCommittedRecords();

    scenario.input(
        B, new ResponseReceived(requestId, response(8, 0).withRecords(storedBatch(0, 5, "m5"))));
    assertEquals(5, b.highWatermark());
    scenario.completeWrite(B);
    assertEquals(6, b.endOffset());
    assertEquals(6, b.highWatermark());

    scenario.settle();
    assertEquals(8, b.highWatermark());
  }

  /** Drops the leader's response and returns its request ID, so that a test can replace it. */
  private long fetchAtFiveOfEightCommittedRecords() {
    a.inEpoch(0).withBatchUpTo(5).withBatchUpTo(6).withBatchUpTo(8).withHighWatermark(8);
    b.inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    scenario.elect(A, /* leaderEpoch= */ 0, A);
    scenario.completeWrite(A);
    scenario.deliver(fetchOf(B));
    return requestIdOf(responseTo(B));
  }

  private void assertFollowerFetchesAgainFrom(long offset) {
    List<Long> offsets = new ArrayList<>();
    scenario.onSend =
        packet -> {
          if (packet.from() == B && packet.isRequest(FetchRequest.class)) {
            offsets.add(packet.fetch().fetchOffset());
          }
        };
    scenario.advanceMs(ReplicaSettings.DEFAULT.fetchMaxWaitMs());
    scenario.settle();

    assertThat(offsets).startsWith(offset);
    assertEquals(a.log(), b.log());
  }
}
