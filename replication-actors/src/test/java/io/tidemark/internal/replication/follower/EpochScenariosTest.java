package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.partition.ScenarioReplica.epochEntry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.Diverging;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Scenarios 1 to 10: how a follower's log is brought in line with its leader's. */
class EpochScenariosTest {
  private static final int A = 1;
  private static final int B = 2;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  /**
   * Scenario s01: a restarted follower is elected. A follower does not truncate to its stored high
   * watermark when it restarts, so it still has every committed record if it is elected right
   * afterwards.
   */
  @Test
  void s01_a_restarted_follower_that_is_elected_keeps_committed_records() {
    a.inEpoch(0).withBatch("m0").withBatch("m1").withHighWatermark(2);
    b.inEpoch(0).withBatch("m0").withBatch("m1").withHighWatermark(1);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.runUntilIdle();

    scenario.crash(B);
    scenario.restart(B);
    scenario.runUntilIdle();
    scenario.crash(A);
    scenario.elect(B, /* leaderEpoch= */ 1, B);
    scenario.settle();

    assertEquals(List.of("0@0 m0", "1@0 m1"), b.log());
    assertEquals(2, b.highWatermark());
  }

  /**
   * Scenario s02: a former leader has a record of its own. When the former leader returns, it
   * replaces its unreplicated record with the one that the new leader wrote at the same offset.
   */
  @Test
  void s02_a_former_leader_drops_the_record_that_the_new_leader_overwrote() {
    a.inEpoch(0).withBatch("m1").withBatch("m2").withHighWatermark(1);
    b.inEpoch(0).withBatch("m1").withHighWatermark(1);
    scenario.decide(B, /* leaderEpoch= */ 1, B);
    b.newCore(ReplicaScenario.PARTITION, ReplicaSettings.DEFAULT);
    scenario.input(B, new ReplicaInput.LogRecovered(b.disk.state()));
    scenario.sendViewTo(B);
    scenario.runUntilIdle();
    scenario.produce(B, Acks.LEADER, "m3");
    scenario.runUntilIdle();

    FetchResponse response = scenario.fetchAs(A, B, /* offset= */ 2, /* lastEpoch= */ 0);
    scenario.sendViews();
    scenario.settle();

    assertEquals(new Diverging(/* epoch= */ 0, /* endOffset= */ 1), response.diverging());
    assertEquals(List.of("0@0 m1", "1@1 m3"), a.log());
    assertEquals(b.log(), a.log());
  }

  /**
   * Scenario s03: fast failover. After two quick elections, a follower has records of an epoch that
   * the leader never saw, and truncates to where their last common epoch ends in its own log.
   */
  @Test
  void s03_after_a_fast_failover_the_follower_truncates_to_the_end_of_its_own_epoch() {
    a.inEpoch(0).withBatchUpTo(5).withBatchUpTo(7).inEpoch(2).withBatchUpTo(9);
    b.inEpoch(0).withBatchUpTo(5).inEpoch(1).withBatchUpTo(9);
    assertEquals(
        5,
        FollowerLogRules.truncationOffset(
            b.disk.state(), /* leaderEpoch= */ 0, /* leaderEnd= */ 7));

    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.settle();

    assertEquals(
        List.of(epochEntry(0, /* startOffset= */ 0), epochEntry(2, /* startOffset= */ 7)),
        b.epochs());
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s04: a truncation needs several rounds. When the logs span several epochs, the
   * follower truncates and fetches again until its log matches the leader's.
   */
  @Test
  void s04_logs_that_differ_in_several_epochs_converge_in_several_rounds() {
    a.inEpoch(0).withBatch("a0").inEpoch(2).withBatch("a1").inEpoch(5).withBatch("a2");
    b.inEpoch(0).withBatch("a0").inEpoch(1).withBatch("b1").inEpoch(4).withBatch("b2");
    List<Long> fetchOffsets = new ArrayList<>();
    scenario.onSend =
        sent -> {
          if (sent.isRequest(FetchRequest.class) && sent.from() == B) {
            fetchOffsets.add(sent.fetch().fetchOffset());
          }
        };
    scenario.elect(A, /* leaderEpoch= */ 5, A);

    scenario.settle();

    assertThat(fetchOffsets).as("each round truncates one epoch").startsWith(3L, 2L, 1L);
    assertEquals(
        List.of(
            epochEntry(0, /* startOffset= */ 0),
            epochEntry(2, /* startOffset= */ 1),
            epochEntry(5, /* startOffset= */ 2)),
        b.epochs());
    assertEquals(a.log(), b.log());
  }

  private void leaderWithSixEpochs() {
    a.inEpoch(0)
        .withBatchUpTo(2)
        .inEpoch(3)
        .withBatchUpTo(8)
        .inEpoch(4)
        .withBatchUpTo(13)
        .inEpoch(7)
        .withBatchUpTo(14)
        .inEpoch(9)
        .withBatchUpTo(17);
    scenario.elect(A, /* leaderEpoch= */ 10, A);
    scenario.runUntilIdle();
  }

  /**
   * Scenario s05: the end of each epoch. The leader reports the start of the next epoch as an
   * epoch's end, and falls back to the nearest older epoch if it lacks the requested one.
   */
  @Test
  void s05_the_leader_finds_the_end_of_every_epoch() {
    leaderWithSixEpochs();

    assertEquals(
        List.of(
            epochEntry(0, /* startOffset= */ 0),
            epochEntry(3, /* startOffset= */ 2),
            epochEntry(4, /* startOffset= */ 8),
            epochEntry(7, /* startOffset= */ 13),
            epochEntry(9, /* startOffset= */ 14),
            epochEntry(10, /* startOffset= */ 17)),
        a.epochs());
    assertEquals(
        new Diverging(/* epoch= */ 0, /* endOffset= */ 2),
        scenario.fetchAs(B, A, /* offset= */ 5, /* lastEpoch= */ 2).diverging());
    assertEquals(
        new Diverging(/* epoch= */ 4, /* endOffset= */ 13),
        scenario.fetchAs(B, A, /* offset= */ 6, /* lastEpoch= */ 6).diverging());
    assertEquals(
        new Diverging(/* epoch= */ 10, /* endOffset= */ 17),
        scenario.fetchAs(B, A, /* offset= */ 18, /* lastEpoch= */ 10).diverging());
    assertEquals(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        scenario.fetchAs(B, A, /* offset= */ 17, /* lastEpoch= */ 11).error());
    assertNull(scenario.fetchAs(B, A, /* offset= */ 14, /* lastEpoch= */ 7).diverging());
  }

  /**
   * Scenario s06: the end of each epoch, in a log that starts at 5. For an epoch whose records have
   * all been deleted, the leader reports its log start offset as the end.
   */
  @Test
  void s06_the_leader_finds_the_end_of_every_epoch_when_the_log_does_not_start_at_zero() {
    leaderWithSixEpochs();
    a.disk.put(new LogStartAdvanced(5));
    scenario.crash(A);
    scenario.restart(A);
    scenario.runUntilIdle();

    assertEquals(
        new Diverging(/* epoch= */ 3, /* endOffset= */ 8),
        scenario.fetchAs(B, A, /* offset= */ 9, /* lastEpoch= */ 3).diverging());
    assertEquals(
        new Diverging(/* epoch= */ 2, /* endOffset= */ 5),
        scenario.fetchAs(B, A, /* offset= */ 8, /* lastEpoch= */ 2).diverging());
    assertNull(scenario.fetchAs(B, A, /* offset= */ 5, /* lastEpoch= */ 0).diverging());
    assertEquals(
        ErrorCode.NONE, scenario.fetchAs(B, A, /* offset= */ 5, /* lastEpoch= */ 0).error());
    assertEquals(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        scenario.fetchAs(B, A, /* offset= */ 0, /* lastEpoch= */ 0).error());
  }

  /**
   * Scenario s07: empty epochs. A replica that led an epoch without writing a record forgets that
   * epoch, and continues to fetch from the next leader.
   */
  @Test
  void s07_an_epoch_without_records_is_dropped_and_fetching_continues() {
    a.inEpoch(4)
        .withBatchUpTo(5)
        .with(new LeaderEpochStarted(/* epoch= */ 6, /* startOffset= */ 5));
    b.inEpoch(4)
        .withBatchUpTo(5)
        .with(new LeaderEpochStarted(/* epoch= */ 5, /* startOffset= */ 5));
    scenario.elect(A, /* leaderEpoch= */ 6, A);
    scenario.settle();

    scenario.produce(A, Acks.LEADER, "next");
    scenario.settle();

    assertEquals(
        List.of(epochEntry(4, /* startOffset= */ 0), epochEntry(6, /* startOffset= */ 5)),
        b.epochs());
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s08: elections one after the other. A follower truncates the records of a short-lived
   * epoch that the current leader never heard of.
   */
  @Test
  void s08_records_of_an_epoch_unknown_to_the_leader_are_truncated() {
    a.inEpoch(0).withBatchUpTo(5);
    b.inEpoch(0).withBatchUpTo(5).inEpoch(1).withBatch("unknown");
    scenario.elect(A, /* leaderEpoch= */ 2, A);

    scenario.settle();

    assertEquals(5, b.endOffset());
    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s09: a missed epoch. A follower that was unreachable while the same leader was elected
   * twice more still ends up with the leader's log.
   */
  @Test
  void s09_a_follower_that_missed_an_epoch_of_the_same_leader_reconciles() {
    a.inEpoch(3).withBatchUpTo(5);
    b.inEpoch(3).withBatchUpTo(5);
    scenario.elect(A, /* leaderEpoch= */ 3, A);
    scenario.settle();
    scenario.isolate(B);
    scenario.elect(A, /* leaderEpoch= */ 4, A);
    scenario.runUntilIdle();
    scenario.elect(A, /* leaderEpoch= */ 5, A);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "of epoch 5");
    scenario.settle();

    scenario.heal(B);
    scenario.settle();

    assertEquals(a.log(), b.log());
  }

  /**
   * Scenario s10: a log has only epoch 0. After a restart, the replica still knows that its records
   * belong to epoch 0, and does not mistake this for having no epoch.
   */
  @Test
  void s10_a_log_with_only_leader_epoch_0_keeps_that_epoch_after_a_restart() {
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.settle();
    scenario.produce(A, Acks.LEADER, "m0");
    scenario.settle();

    scenario.crash(B);
    scenario.restart(B);

    assertEquals(List.of(epochEntry(0, /* startOffset= */ 0)), b.epochs());
    assertEquals(0, b.disk.state().lastEpoch());
  }

  @Test
  void asked_for_an_epoch_that_it_never_had_a_leader_names_its_previous_epoch_and_its_whole_log() {
    var scenario = new ReplicaScenario(A, B);
    scenario.replica(A).inEpoch(0).withBatchUpTo(2).inEpoch(3).withBatchUpTo(5);
    scenario.isolate(B);
    scenario.elect(A, /* leaderEpoch= */ 4, A, B);
    scenario.runUntilIdle();

    long request =
        scenario.sendRequest(
            A,
            new OffsetsForLeaderEpochRequest(
                ReplicaScenario.PARTITION, /* leaderEpoch= */ 4, /* epoch= */ 2));

    assertThat(scenario.response(request))
        .isEqualTo(
            new OffsetsForLeaderEpochResponse(
                ErrorCode.NONE,
                /* epoch= */ 0,
                /* endOffset= */ 2,
                /* logStartOffset= */ 0,
                /* logEndOffset= */ 5));
  }
}
