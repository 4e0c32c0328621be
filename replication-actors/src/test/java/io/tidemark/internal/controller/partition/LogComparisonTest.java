package io.tidemark.internal.controller.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd.EpochStart;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests when a replica outside the ELR wins a clean election against an eligible replica. */
class LogComparisonTest {
  private static final int ELIGIBLE = 1;
  private static final int OTHER = 2;
  private static final int CURRENT_EPOCH = 9;

  @Test
  void a_log_that_continues_the_eligible_log_in_a_later_epoch_wins() {
    assertThat(winner(log(ELIGIBLE, 100, epoch(1, 0)), log(OTHER, 101, epoch(1, 0), epoch(2, 100))))
        .isEqualTo(OTHER);
  }

  @Test
  void a_longer_log_with_a_later_epoch_loses_if_it_diverges_from_the_eligible_log() {
    assertThat(winner(log(ELIGIBLE, 100, epoch(1, 0)), log(OTHER, 105, epoch(1, 0), epoch(2, 99))))
        .isEqualTo(ELIGIBLE);
  }

  @Test
  void a_longer_log_wins_against_an_eligible_replica_that_has_led_without_writing() {
    assertThat(winner(log(ELIGIBLE, 100, epoch(1, 0), epoch(2, 100)), log(OTHER, 105, epoch(1, 0))))
        .isEqualTo(OTHER);
  }

  @Test
  void a_longer_eligible_log_wins_against_a_provisional_leader_whose_records_have_all_expired() {
    var logs = List.of(log(ELIGIBLE, 100, epoch(2, 100)), log(OTHER, 101, epoch(1, 0)));

    assertThat(
            new LogComparison(
                    state(List.of(ELIGIBLE, OTHER), /* afterUncleanElection= */ false), logs)
                .furthestComplete())
        .contains(logs.get(1));
  }

  @Test
  void of_two_eligible_logs_with_the_same_end_the_higher_log_start_offset_wins() {
    var logs = List.of(log(ELIGIBLE, 100, epoch(1, 0)), log(OTHER, 100, epoch(1, 60)));
    var bothEligible = state(List.of(ELIGIBLE, OTHER), /* afterUncleanElection= */ false);

    assertThat(new LogComparison(bothEligible, logs).furthestComplete()).contains(logs.get(1));
  }

  @Test
  void the_eligible_replica_wins_a_tie() {
    assertThat(winner(log(OTHER, 100, epoch(1, 0)), log(ELIGIBLE, 100, epoch(1, 0))))
        .isEqualTo(ELIGIBLE);
  }

  @Test
  void an_eligible_log_that_has_lost_all_records_loses() {
    assertThat(winner(log(ELIGIBLE, 0), log(OTHER, 100, epoch(1, 0)))).isEqualTo(OTHER);
  }

  @Test
  void a_longer_log_loses_if_it_still_has_deleted_records() {
    assertThat(winner(log(ELIGIBLE, 100, epoch(1, 50)), log(OTHER, 101, epoch(1, 0))))
        .isEqualTo(ELIGIBLE);
  }

  @Test
  void a_longer_log_outside_the_elr_loses_after_an_unclean_election() {
    var logs = List.of(log(ELIGIBLE, 100, epoch(1, 0)), log(OTHER, 101, epoch(1, 0)));

    assertThat(
            new LogComparison(state(List.of(ELIGIBLE), /* afterUncleanElection= */ true), logs)
                .furthestComplete())
        .contains(logs.get(0));
  }

  @Test
  void there_is_no_clean_winner_without_the_report_of_an_eligible_replica() {
    var logs = List.of(log(OTHER, 100, epoch(1, 0)));

    assertThat(
            new LogComparison(state(List.of(ELIGIBLE), /* afterUncleanElection= */ false), logs)
                .furthestComplete())
        .isEmpty();
  }

  private static int winner(ReplicaLogEnd... logs) {
    return new LogComparison(
            state(List.of(ELIGIBLE), /* afterUncleanElection= */ false), List.of(logs))
        .furthestComplete()
        .orElseThrow()
        .brokerId();
  }

  private static PartitionState state(List<Integer> elr, boolean afterUncleanElection) {
    return new PartitionState(
        List.of(ELIGIBLE, OTHER),
        /* isr= */ List.of(),
        elr,
        PartitionState.NO_LEADER,
        CURRENT_EPOCH,
        CURRENT_EPOCH,
        afterUncleanElection);
  }

  /** Returns the report of a log that starts where its first epoch does. */
  private static ReplicaLogEnd log(int broker, long endOffset, EpochStart... epochs) {
    long startOffset = epochs.length == 0 ? endOffset : epochs[0].startOffset();
    return new ReplicaLogEnd(
        new PartitionId(new UUID(1, 1), 0),
        broker,
        CURRENT_EPOCH,
        CURRENT_EPOCH,
        startOffset,
        endOffset,
        List.of(epochs));
  }

  private static EpochStart epoch(int epoch, long startOffset) {
    return new EpochStart(epoch, startOffset);
  }
}
