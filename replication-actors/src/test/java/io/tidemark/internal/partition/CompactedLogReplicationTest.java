package io.tidemark.internal.partition;

import static io.tidemark.internal.log.compaction.CompactionSettings.DEFAULT;
import static io.tidemark.internal.partition.CompactedPartition.DAY;
import static io.tidemark.internal.partition.CompactedPartition.TINY_BUFFERS;
import static io.tidemark.internal.partition.CompactedPartition.abortMarker;
import static io.tidemark.internal.partition.CompactedPartition.builder;
import static io.tidemark.internal.partition.CompactedPartition.commitMarker;
import static io.tidemark.internal.partition.CompactedPartition.inTransaction;
import static io.tidemark.internal.partition.CompactedPartition.marker;
import static io.tidemark.internal.partition.CompactedPartition.recordAt;
import static io.tidemark.internal.partition.CompactedPartition.tombstone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Replicas that were unreachable while their leader compacted its log. */
class CompactedLogReplicationTest {
  private static final int A = 1;
  private static final int B = 2;

  private final CompactedPartition partition = new CompactedPartition(DEFAULT, TINY_BUFFERS, A, B);
  private final ReplicaScenario scenario = partition.scenario;

  /** B has the first two records, and is then away while A goes on alone. */
  private void leaveBehind(String... later) {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.settle();
    partition.write("gone=1", "kept=1");
    scenario.crash(B);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.runUntilIdle();
    partition.write(later);
    partition.compact(A);
  }

  private void copyHalf() {
    leaveBehind(
        IntStream.range(0, 20)
            .mapToObj(i -> "k" + i % 10 + "=" + "v".repeat(30))
            .toArray(String[]::new));
    scenario.restart(B);
    partition.runUntil(
        () -> partition.log(B).isPartiallyCopied() && partition.log(B).endOffset() > 12);
  }

  private void catchUp() {
    partition.runUntil(() -> scenario.state().isr().size() == 2);
    scenario.settle();
  }

  /** Checks scenario c01 of docs/internals/protocol.md. */
  @Test
  void a_follower_that_missed_an_expired_tombstone_does_not_resurrect_the_key() {
    leaveBehind(tombstone("gone"));
    partition.advanceMs(2 * DAY);
    partition.compact(A);
    assertEquals(List.of(recordAt(1, "kept", "1")), partition.records(A));

    scenario.restart(B);
    catchUp();
    scenario.elect(B, /* leaderEpoch= */ 3, A, B);
    scenario.settle();

    assertEquals(List.of(recordAt(1, "kept", "1")), partition.records(B));
    assertEquals(
        3,
        scenario
            .fetchResponse(scenario.read(B, /* offset= */ 0, /* maxWaitMs= */ 0))
            .cleaned()
            .tombstonesRemovedBelow());
  }

  /** Checks scenario c02 of docs/internals/protocol.md. */
  @Test
  void a_follower_that_missed_compacted_transaction_markers_has_no_open_transaction() {
    for (int id : List.of(A, B)) {
      partition.store(
          id,
          0,
          inTransaction(/* producerId= */ 7, /* sequence= */ 0, "a=committed"),
          inTransaction(/* producerId= */ 8, /* sequence= */ 0, "b=aborted"));
    }
    partition.store(A, 0, commitMarker(/* producerId= */ 7), abortMarker(/* producerId= */ 8));
    for (int i = 1; i <= 2; i++) {
      partition.store(
          A,
          0,
          inTransaction(/* producerId= */ 7, i, "c=" + i),
          abortMarker(/* producerId= */ 7),
          inTransaction(/* producerId= */ 8, i, "d=" + i),
          commitMarker(/* producerId= */ 8));
    }
    scenario.isolate(B);
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    partition.compact(A);
    assertThat(partition.batches(A)).noneMatch(it -> it.isControl() && it.baseOffset() < 4);

    scenario.heal(B);
    catchUp();

    assertEquals(
        List.of(recordAt(0, "a", "committed"), recordAt(10, "d", "2")), partition.records(B));
    assertEquals(12, partition.log(B).lastStableOffset(12));
  }

  /** Checks scenario c03 of docs/internals/protocol.md. */
  @Test
  void a_follower_converges_if_the_leader_compacts_again_while_the_compacted_log_is_being_copied() {
    copyHalf();
    scenario.isolate(B);
    partition.write(tombstone("kept"), "k9=new");
    partition.compact(A);
    partition.advanceMs(2 * DAY);
    partition.compact(A);

    scenario.heal(B);
    catchUp();

    assertThat(partition.keys(B)).doesNotContain("kept");
    assertEquals(partition.records(A), partition.records(B));
  }

  /** Checks scenario c04 of docs/internals/protocol.md. */
  @Test
  void copying_a_compacted_log_restarts_in_a_new_leader_epoch() {
    copyHalf();

    scenario.elect(A, /* leaderEpoch= */ 3, A);
    partition.runUntil(() -> partition.log(B).isEmpty());
    catchUp();

    assertEquals(partition.records(A), partition.records(B));
  }

  /** Checks scenario c05 of docs/internals/protocol.md. */
  @Test
  void a_partly_copied_compacted_log_reports_no_last_epoch_and_is_emptied_if_elected_uncleanly() {
    copyHalf();
    scenario.crash(A);
    scenario.elect(PartitionState.NO_LEADER, /* leaderEpoch= */ 3);
    scenario.settle();
    assertEquals(-1, scenario.replica(B).core.logEnd().orElseThrow().lastEpoch());

    scenario.electUncleanly(B, /* leaderEpoch= */ 4);
    scenario.settle();

    assertTrue(scenario.replica(B).core.isLeader());
    assertEquals(0, partition.log(B).endOffset());
  }

  private void followUncleanLeader() {
    scenario.isolate(A);
    scenario.restart(B);
    scenario.electUncleanly(B, /* leaderEpoch= */ 3);
    scenario.settle();
    scenario.heal(A);
  }

  /** Checks scenario c06 of docs/internals/protocol.md. */
  @Test
  void a_truncation_into_the_compacted_range_fetches_the_compacted_away_records_again() {
    leaveBehind("gone=2");
    assertEquals(List.of(recordAt(1, "kept", "1"), recordAt(2, "gone", "2")), partition.records(A));

    followUncleanLeader();
    catchUp();

    assertEquals(List.of(recordAt(0, "gone", "1"), recordAt(1, "kept", "1")), partition.records(A));
  }

  /** Checks scenario c06 of docs/internals/protocol.md. */
  @Test
  void a_compaction_in_progress_during_a_truncation_removes_no_record_of_the_new_leader() {
    leaveBehind("other=1");
    partition.write("gone=2");
    scenario.compactionPaused = true;
    scenario.compact(A);
    partition.runUntil(() -> scenario.replica(A).runningCompaction != null);

    followUncleanLeader();
    catchUp();
    scenario.compactionPaused = false;
    scenario.settle();

    assertEquals(List.of(recordAt(0, "gone", "1"), recordAt(1, "kept", "1")), partition.records(A));
  }

  /** Checks scenario c07 of docs/internals/protocol.md. */
  @Test
  void a_replica_that_copied_a_compacted_log_recognizes_a_retry_and_a_fenced_producer() {
    ByteBuffer batch = builder("a=1", "a=2").setProducer(5, (short) 0, 0).build(0, -1);
    partition.store(
        A,
        0,
        builder("a=0").build(0, -1),
        batch,
        inTransaction(/* producerId= */ 7, /* sequence= */ 0, "a=3"),
        marker(/* producerId= */ 7, /* producerEpoch= */ 1, /* commit= */ false),
        builder("a=4").build(0, -1));
    scenario.isolate(B);
    scenario.elect(A, /* leaderEpoch= */ 1, A);
    scenario.runUntilIdle();
    partition.compact(A);
    scenario.heal(B);
    catchUp();
    scenario.elect(B, /* leaderEpoch= */ 3, A, B);
    scenario.settle();

    assertEquals(1, partition.write(batch).baseOffset());
    assertEquals(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        partition.write(builder("a=5").setProducer(7, (short) 0, 1).build(0, -1)).error());
    assertEquals(List.of(recordAt(5, "a", "4")), partition.records(B));
  }

  @Test
  void compaction_waits_up_to_an_hour_for_an_out_of_sync_replica() {
    leaveBehind("other=1");
    partition.write("gone=2", "gone=3", "gone=4", "gone=5", "gone=6");
    partition.advanceMs(600_000);
    partition.advanceMs(3_000_000);
    assertEquals(0, partition.log(A).compaction().endOffset());

    partition.advanceMs(700_000);

    assertEquals(8, partition.log(A).compaction().endOffset());
  }

  @Test
  void compaction_does_not_wait_for_an_out_of_sync_replica_on_a_nearly_full_disk() {
    leaveBehind("other=1");
    partition.write("gone=2", "gone=3", "gone=4", "gone=5", "gone=6");
    scenario.replica(A).diskSpace = new ReplicaInput.DiskSpace(10_000, "full");

    partition.advanceMs(600_000);

    assertEquals(8, partition.log(A).compaction().endOffset());
  }

  @Test
  void a_follower_compacts_independently_and_its_compaction_continues_across_a_leader_change() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.settle();
    partition.write("a=1", "a=2");
    scenario.compactionPaused = true;
    long token = scenario.compact(B);
    partition.runUntil(() -> scenario.replica(B).runningCompaction != null);

    scenario.elect(B, /* leaderEpoch= */ 3, A, B);
    scenario.compactionPaused = false;
    scenario.settle();

    assertEquals(ErrorCode.NONE, scenario.compactResponse(token).error());
    assertEquals(List.of(recordAt(1, "a", "2")), partition.records(B));
    assertEquals(List.of(recordAt(0, "a", "1"), recordAt(1, "a", "2")), partition.records(A));
  }

  @Test
  void a_compaction_is_aborted_when_the_high_watermark_decreases() {
    partition.store(B, 0, builder("a=1").build(0, -1), builder("a=2").build(0, -1));
    scenario.isolate(A);
    scenario.compactionPaused = true;
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.compact(B);
    partition.runUntil(() -> scenario.replica(B).runningCompaction != null);
    scenario.replica(A).isolated = false;
    partition.scenario.advanceMs(3_000);
    long fetch =
        ((ReplicaInput.RequestReceived) scenario.intercept(it -> it.from() == B).input()).token();
    scenario.respond(
        A,
        fetch,
        FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 1));
    scenario.deliver(scenario.intercept(it -> it.to() == B));
    scenario.isolate(A);
    assertEquals(0, scenario.replica(B).highWatermark());

    scenario.elect(B, /* leaderEpoch= */ 2, A, B);
    scenario.compactionPaused = false;
    scenario.settle();

    assertEquals(0, partition.log(B).compaction().highWatermark());
  }

  @Test
  void a_follower_finishes_copying_even_if_that_takes_longer_than_the_max_compaction_lag() {
    copyHalf();
    scenario
        .withTopicConfig(
            CompactedPartition.topicConfig(
                new CompactionSettings(
                    /* deleteRetentionMs= */ DAY,
                    /* minCleanableDirtyRatio= */ 0.5,
                    /* minLagMs= */ 0,
                    /* maxLagMs= */ 200),
                1 << 20,
                false))
        .sendViews();
    scenario.pauseDisks();

    for (int writes = 0; scenario.state().isr().size() < 2; writes++) {
      assertThat(writes).as("the copy never ends").isLessThan(100);
      scenario.produce(A, Acks.LEADER, builder("k0=" + writes).build(0, -1));
      for (int i = 0; i < 3; i++) {
        scenario.advanceMs(30);
        scenario.runUntilIdle();
        while (scenario.replica(A).disk.isWriting()) {
          scenario.completeWrite(A);
          scenario.runUntilIdle();
        }
        if (scenario.replica(B).disk.isWriting()) {
          scenario.completeWrite(B);
        }
      }
    }
  }

  @Test
  void a_restarted_leader_with_a_long_max_compaction_lag_still_waits_for_an_out_of_sync_replica() {
    leaveBehind("other=1");
    partition.write("gone=2");
    scenario.withTopicConfig(
        CompactedPartition.topicConfig(
            new CompactionSettings(
                /* deleteRetentionMs= */ DAY,
                /* minCleanableDirtyRatio= */ 0.5,
                /* minLagMs= */ 0,
                /* maxLagMs= */ 7 * DAY),
            1 << 20,
            false));
    scenario.crash(A);
    scenario.restart(A);

    partition.advanceMs(600_000);
    partition.advanceMs(600_000);
    assertEquals(0, partition.log(A).compaction().endOffset());
    partition.advanceMs(DAY);
    assertEquals(4, partition.log(A).compaction().endOffset());
  }

  @Test
  void an_uncommitted_record_does_not_make_compaction_remove_the_committed_value_of_its_key() {
    scenario.elect(A, /* leaderEpoch= */ 1, A, B);
    scenario.settle();
    partition.write("a=committed");
    scenario.isolate(B);
    partition.write("a=uncommitted");

    partition.compact(A);

    assertThat(partition.records(A)).contains(recordAt(0, "a", "committed"));
  }
}
