package io.tidemark.internal.partition.compaction;

import static io.tidemark.internal.partition.CompactedPartition.DAY;
import static io.tidemark.internal.partition.CompactedPartition.TINY_BUFFERS;
import static io.tidemark.internal.partition.CompactedPartition.abortMarker;
import static io.tidemark.internal.partition.CompactedPartition.compactionLags;
import static io.tidemark.internal.partition.CompactedPartition.tombstone;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.CompactedPartition;
import io.tidemark.internal.partition.model.ReplicaInput;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Weeks in the life of a log whose deleted data must be erased within seven days. */
class ErasureDeadlineTest {
  private static final long HOUR = DAY / 24;
  private static final String SESSION = "\0\0s1";
  private static final String BALLAST = "ballast=" + "v".repeat(50_000);

  private final Set<Long> sweeps = new HashSet<>();
  private CompactedPartition partition;
  private long limit = Long.MAX_VALUE;

  private static CompactionSettings settings(long minLagMs) {
    return compactionLags(minLagMs, /* maxLagMs= */ 7 * DAY);
  }

  private void given(long minLagMs) {
    partition = CompactedPartition.ofInternalTopic(settings(minLagMs), TINY_BUFFERS);
    partition.write(BALLAST, "anna=secret");
    hours(48);
  }

  private void hours(int count) {
    for (int hour = 0; hour < count; hour++) {
      partition.advanceMs(HOUR);
      sweeps.add(partition.log(1).compaction().passEndSequenceNr());
    }
    sweeps.remove(0L);
  }

  private void restart() {
    partition.scenario.crash(1);
    partition.scenario.restart(1);
    partition.scenario.electAlone(1, partition.scenario.state().leaderEpoch() + 1);
    partition.scenario.input(1, new ReplicaInput.LimitCompaction(limit, 0));
    partition.scenario.settle();
  }

  private void restartDaily(int days, IntConsumer eachDay) {
    for (int day = 0; day < days; day++) {
      restart();
      eachDay.accept(day);
      hours(24);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, DAY})
  void a_log_without_deletions_is_never_rewritten(long minLagMs) {
    given(minLagMs);
    restartDaily(
        28, day -> partition.write("new" + day + "=1", SESSION + "=" + day, "\0w\0=" + day));
    assertThat(sweeps).isEmpty();
    assertThat(partition.status(1).overdueMs()).isZero();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, DAY})
  void daily_deletions_are_erased_in_time_with_at_most_sixteen_rewrites_in_ten_weeks(
      long minLagMs) {
    given(minLagMs);
    restartDaily(
        70,
        day -> {
          partition.write("k" + day + "=secret", tombstone("k" + day));
          assertThat(partition.records(1))
              .filteredOn(record -> record.key().equals("k" + (day - 6)))
              .noneMatch(record -> "secret".equals(record.value()));
        });
    assertThat(sweeps).hasSizeBetween(10, 16);
  }

  @ParameterizedTest
  @CsvSource({"7, 28, 64", "13, 2, 4"})
  void the_number_of_rewrites_depends_on_the_gap_between_min_and_max_compaction_lag(
      int maxLagDays, int least, int most) {
    partition =
        CompactedPartition.ofInternalTopic(
            compactionLags(/* minLagMs= */ 7 * DAY, maxLagDays * DAY), TINY_BUFFERS);
    partition.write(BALLAST);

    for (int hour = 0; hour < 21 * 24; hour += 3) {
      partition.write("anna=" + hour);
      hours(3);
    }

    assertThat(sweeps).hasSizeBetween(least, most);
  }

  @Test
  void a_deleted_key_is_erased_from_an_idle_log_within_twice_the_max_compaction_lag() {
    given(0);
    partition.write(tombstone("anna"));

    hours(7 * 24);
    assertThat(partition.keys(1)).contains("anna");
    assertThat(partition.values(1)).doesNotContain("secret");

    hours(7 * 24);
    assertThat(partition.keys(1)).doesNotContain("anna");
  }

  @ParameterizedTest
  @CsvSource({"0, 7, 11", "1, 7, 11", "0, 4, 7", "1, 4, 7"})
  void the_maximum_lag_also_limits_how_long_deleted_keys_stay_in_a_busy_log(
      int minLagDays, int maxLagDays, int erasedAfterDays) {
    partition =
        CompactedPartition.ofInternalTopic(
            compactionLags(minLagDays * DAY, maxLagDays * DAY), TINY_BUFFERS);
    partition.write(BALLAST);

    restartDaily(
        35,
        day -> {
          partition.write("k" + day + "=secret", tombstone("k" + day));
          assertThat(partition.keys(1)).doesNotContain("k" + (day - erasedAfterDays));
        });
  }

  @Test
  void an_idle_log_is_not_scanned_until_a_new_record_nears_its_deadline() {
    given(0);
    hours(7 * 24);
    long passes = partition.status(1).passes();

    hours(14 * 24);
    assertThat(partition.status(1).overdueMs()).isZero();
    partition.write(tombstone("anna"));
    hours(24);

    assertThat(partition.status(1).passes()).isEqualTo(passes);
  }

  @Test
  void tombstones_cause_no_rewrite_before_they_expire() {
    partition =
        CompactedPartition.ofInternalTopic(
            new CompactionSettings(
                /* deleteRetentionMs= */ 30 * DAY,
                /* minCleanableDirtyRatio= */ 0.5,
                /* minLagMs= */ 0,
                /* maxLagMs= */ 7 * DAY),
            TINY_BUFFERS);
    partition.write(BALLAST, "anna=secret", tombstone("anna"));

    hours(21 * 24);

    assertThat(sweeps).hasSize(1);
  }

  @Test
  void a_tombstone_that_deletes_no_value_is_erased_too() {
    given(0);
    partition.write(tombstone("bob"));

    hours(14 * 24);

    assertThat(partition.keys(1)).doesNotContain("bob");
  }

  @Test
  void aborted_records_are_erased() {
    partition = new CompactedPartition(settings(0), TINY_BUFFERS, 1);
    partition.store(
        1,
        0,
        CompactedPartition.builder(BALLAST).build(0, -1),
        CompactedPartition.inTransaction(/* producerId= */ 7, /* sequence= */ 0, "anna=secret"),
        abortMarker(/* producerId= */ 7));
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);

    hours(7 * 24);

    assertThat(partition.values(1)).doesNotContain("secret");
  }

  @Test
  void an_overwritten_value_is_erased() {
    given(0);
    partition.write("bob=private", "bob=public");

    hours(7 * 24);

    assertThat(partition.values(1)).doesNotContain("private");
  }

  @Test
  void a_session_tombstone_causes_no_rewrite() {
    given(0);
    partition.write(tombstone(SESSION));

    hours(7 * 24);

    assertThat(sweeps).isEmpty();
  }

  @Test
  void a_restart_does_not_trigger_a_compaction_scan() {
    given(0);
    restartDaily(1, day -> partition.write("new=1"));
    assertThat(partition.status(1).passes()).isZero();
  }

  @Test
  void a_restart_does_not_scan_a_log_that_has_grown_until_its_records_reach_the_minimum_lag() {
    partition = CompactedPartition.ofInternalTopic(settings(DAY), TINY_BUFFERS);
    partition.write("anna=1");
    hours(1);
    partition.write(BALLAST, BALLAST);
    hours(1);
    assertThat(partition.status(1).passes()).isOne();

    restart();
    hours(20);
    assertThat(partition.status(1).passes()).isZero();

    hours(3);
    assertThat(partition.status(1).passes()).isOne();
  }

  @Test
  void
      a_stored_reply_that_outlives_deleted_data_is_erased_once_superseded_and_then_rewrites_stop() {
    given(0);
    partition.write(SESSION + "=secret", tombstone("anna"));
    restartDaily(14, day -> {});
    assertThat(partition.keys(1)).doesNotContain("anna");
    assertThat(partition.values(1)).contains("secret");

    restartDaily(7, day -> partition.write(SESSION + "=" + day));
    assertThat(partition.values(1)).doesNotContain("secret");

    restartDaily(21, day -> partition.write(SESSION + "=" + day));
    assertThat(sweeps).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 2})
  void an_erasure_blocked_by_the_compaction_limit_is_reported_as_overdue_despite_restarts(
      long heldAt) {
    given(0);
    limit = heldAt;
    partition.write(tombstone("anna"));
    restartDaily(8, day -> {});
    assertThat(partition.status(1).overdueMs()).isBetween(DAY - HOUR, DAY + HOUR);
    assertThat(partition.status(1).overdueReason())
        .contains(heldAt < 0 ? "not loaded" : "has not read the record");

    limit = Long.MAX_VALUE;
    restartDaily(1, day -> {});
    assertThat(partition.values(1)).doesNotContain("secret");
    assertThat(partition.status(1).overdueMs()).isZero();
  }

  @Test
  void a_compaction_limit_that_blocks_no_deletion_is_not_reported_as_overdue() {
    given(0);
    limit = 2;
    restartDaily(20, day -> partition.write(SESSION + "=" + day));
    assertThat(partition.status(1).overdueMs()).isZero();
  }

  private void deleteWhileFollowerIsDown() {
    partition = new CompactedPartition(settings(0), TINY_BUFFERS, 1, 2);
    partition.scenario.elect(/* leader= */ 1, /* leaderEpoch= */ 1, /* isr...= */ 1, 2);
    partition.scenario.settle();
    partition.write(BALLAST, "anna=secret");
    partition.advanceMs(1_000);
    partition.compact(1);
    partition.compact(2);
    partition.scenario.settle();
    partition.scenario.crash(2);
    partition.scenario.electAlone(1, /* leaderEpoch= */ 2);
    partition.scenario.settle();
    partition.write(tombstone("anna"));
  }

  @Test
  void compaction_waits_for_an_offline_replica_for_seven_eighths_of_the_max_compaction_lag() {
    deleteWhileFollowerIsDown();
    hours(146);
    assertThat(sweeps).isEmpty();
    hours(2);
    assertThat(partition.values(1)).doesNotContain("secret");
  }

  @Test
  void a_replica_that_fetches_a_deletion_late_keeps_the_original_deadline() {
    deleteWhileFollowerIsDown();
    hours(4 * 24);
    partition.scenario.restart(2);
    partition.runUntil(() -> partition.log(2).endOffset() == 3);
    hours(3 * 24);
    assertThat(partition.values(2)).doesNotContain("secret");
    assertThat(partition.log(2).compaction().history().backlog().endOffset()).isZero();
  }

  @Test
  void
      a_rewrite_that_stops_at_an_open_transaction_neither_postpones_the_deadline_nor_is_repeated() {
    partition = new CompactedPartition(settings(0), TINY_BUFFERS, 1);
    partition.store(
        1,
        0,
        CompactedPartition.builder("anna=secret", tombstone("anna")).build(0, -1),
        CompactedPartition.inTransaction(/* producerId= */ 7, /* sequence= */ 0, "b=1"));
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);
    hours(2);
    restartDaily(3, day -> {});
    assertThat(sweeps).hasSize(1);
    // A new log's first deadline is after a quarter of the maximum lag (42 h), and 74 h have
    // passed.
    assertThat(partition.status(1).overdueMs()).isBetween(29 * HOUR, 33 * HOUR);
    assertThat(partition.status(1).overdueReason()).contains("transaction is open");
  }
}
