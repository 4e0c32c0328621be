package io.tidemark.internal.partition.compaction;

import static io.tidemark.internal.partition.CompactedPartition.DAY;
import static io.tidemark.internal.partition.CompactedPartition.compactionLags;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.CompactionHistory.Scan;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.ErasureProgress.Pass;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionStepResult.Bytes;
import io.tidemark.internal.log.compaction.CompactionStepResult.Erasable;
import io.tidemark.internal.log.compaction.CompactionStepResult.Marked;
import io.tidemark.internal.partition.CompactedPartition;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.record.ParsedBatches;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Single decisions about the erasure deadline, in situations that {@link ErasureDeadlineTest} does
 * not reach. The log has four records, and has erased everything that was deleted before day 10. A
 * pass that began on day 12 is complete once the log is compacted up to offset 3.
 */
class ErasureRulesTest {
  private static final CompactionSettings SETTINGS =
      compactionLags(/* minLagMs= */ 0, /* maxLagMs= */ 7 * DAY);
  private static final long NOT_YOUNG = Long.MIN_VALUE;
  private static final Erasable NOTHING =
      new Erasable(
          /* removesData= */ false,
          /* removesRemains= */ false,
          /* keepsTombstones= */ false,
          /* blockedSinceMs= */ Long.MAX_VALUE);
  private static final ErasureProgress PROGRESS =
      new ErasureProgress(
          10 * DAY,
          2,
          new Pass(1, 10 * DAY),
          new Pass(3, 12 * DAY),
          ErasureProgress.NONE.remains());

  private final ErasureDeadline deadline = new ErasureDeadline(SETTINGS);
  private LogState log = LogState.EMPTY;

  @BeforeEach
  void writeLog() {
    for (int offset = 0; offset < 4; offset++) {
      var batch = CompactedPartition.builder("key=value").build(offset, 1);
      log = log.apply(new LogEvent.BatchesAppended(batch, 0));
    }
    log =
        log.apply(
            new LogEvent.CompactionRecorded(
                0,
                new Scan(
                    /* startedAtMs= */ 16 * DAY,
                    /* firstDirtyOffset= */ 2,
                    /* appendedBytes= */ 0,
                    /* dirtyBytes= */ 0,
                    /* scansSinceSweep= */ 1),
                PROGRESS));
  }

  private LogObservation onDay(long day, long cleanable) {
    return new LogObservation(log, cleanable, /* noLagBytes= */ 0, /* now= */ 0, day * DAY);
  }

  private long dayAfterScan(long reached, long youngTimestamp, boolean partial, Erasable found) {
    var marked =
        new Marked(
            reached,
            youngTimestamp,
            partial,
            new Bytes(/* total= */ 1, /* dead= */ 0, /* tombstones= */ 0, /* dirty= */ 0),
            found);
    return deadline
            .progressAfter(
                onDay(17, /* cleanable= */ 4), marked, new Pass(4, 17 * DAY), reached, log)
            .erasedUntilMs()
        / DAY;
  }

  @Test
  void a_compaction_pass_advances_the_erasure_deadline_only_as_far_as_it_has_erased() {
    var deletedData =
        new Erasable(
            /* removesData= */ true,
            /* removesRemains= */ false,
            /* keepsTombstones= */ false,
            /* blockedSinceMs= */ Long.MAX_VALUE);

    assertThat(dayAfterScan(/* reached= */ 4, NOT_YOUNG, /* partial= */ false, NOTHING))
        .isEqualTo(17);
    assertThat(
            dayAfterScan(
                /* reached= */ 4, /* youngTimestamp= */ 15 * DAY, /* partial= */ false, NOTHING))
        .isEqualTo(15);
    assertThat(
            dayAfterScan(
                /* reached= */ 4, /* youngTimestamp= */ 5 * DAY, /* partial= */ false, NOTHING))
        .isEqualTo(10);
    assertThat(dayAfterScan(/* reached= */ 3, NOT_YOUNG, /* partial= */ false, NOTHING))
        .isEqualTo(12);
    assertThat(dayAfterScan(/* reached= */ 2, NOT_YOUNG, /* partial= */ false, NOTHING))
        .isEqualTo(10);
    assertThat(dayAfterScan(/* reached= */ 4, NOT_YOUNG, /* partial= */ true, NOTHING))
        .isEqualTo(10);
    assertThat(dayAfterScan(/* reached= */ 4, NOT_YOUNG, /* partial= */ false, deletedData))
        .isEqualTo(10);
  }

  @Test
  void an_incomplete_pass_is_repeated_after_a_pause_if_it_can_get_further() {
    assertThat(deadline.isDue(onDay(16, /* cleanable= */ 3))).isFalse();
    assertThat(deadline.isDue(onDay(17, /* cleanable= */ 2))).isFalse();
    assertThat(deadline.isDue(onDay(17, /* cleanable= */ 3))).isTrue();

    log = log.apply(new LogEvent.LogTruncated(2));
    assertThat(deadline.isDue(onDay(17, /* cleanable= */ 2)))
        .as("only truncated records are left")
        .isTrue();
  }

  @Test
  void a_deadline_from_a_clock_that_was_ahead_is_replaced() {
    assertThat(deadline.isMissing(onDay(10, /* cleanable= */ 4))).isFalse();
    assertThat(deadline.isMissing(onDay(9, /* cleanable= */ 4))).isTrue();
  }

  @Test
  void compaction_still_becomes_due_while_the_cluster_time_is_unknown() {
    var schedule = new CompactionSchedule(SETTINGS, false, log, 0);
    var withoutTime =
        new LogObservation(
            log,
            /* compactableEnd= */ 2,
            /* noLagBytes= */ 0,
            /* now= */ 6 * DAY,
            /* wallClockMs= */ 0);

    assertThat(deadline.isMissing(withoutTime)).isFalse();
    assertThat(schedule.isDue(withoutTime, ReplicaInput.DiskSpace.UNLIMITED)).isTrue();
  }

  @Test
  void truncated_records_must_be_erased_and_their_offsets_scanned_again() {
    log = log.apply(new LogEvent.LogTruncated(1));

    assertThat(log.compaction().history().erasure().firstDirtyOffset()).isEqualTo(1);
    assertThat(log.compaction().history().scan()).isEqualTo(Scan.NONE);
    assertThat(deadline.isDue(onDay(17, /* cleanable= */ 1))).isTrue();
    assertThat(deadline.needsSweep(onDay(17, /* cleanable= */ 1), NOTHING)).isTrue();
  }

  @Test
  void the_min_compaction_lag_does_not_extend_the_erasure_deadline() {
    var delayed =
        new ErasureDeadline(compactionLags(/* minLagMs= */ 3 * DAY, /* maxLagMs= */ 7 * DAY));

    assertThat(delayed.overdueMs(onDay(18, /* cleanable= */ 4))).isEqualTo(DAY);
  }

  private void rewriteFirstRecord(long day) {
    var survivor = new ParsedBatches(CompactedPartition.builder("key=value").build(0, 1));
    var range =
        new CompactedRange(
            /* startOffset= */ 0,
            /* endOffset= */ 1,
            /* highWatermark= */ 4,
            /* firstDirtyOffset= */ 1,
            /* tombstonesRemovedBelow= */ 0,
            CompactedRange.Tombstones.NONE);
    log = log.apply(new LogEvent.CompactionStarted(true));
    log = log.apply(new LogEvent.BatchesCompacted(survivor, day * DAY, range));
  }

  @Test
  void a_rewrite_without_stored_scan_results_is_assumed_to_have_left_replies_and_tombstones() {
    rewriteFirstRecord(17);

    assertThat(log.compaction().history().erasure().remains())
        .isEqualTo(new ErasureProgress.Remains(4, true));
  }

  @Test
  void a_rewrite_that_keeps_an_old_segment_does_not_count_as_a_completed_erasure() {
    LogObservation began = onDay(17, /* cleanable= */ 4);
    var marked =
        new Marked(
            4,
            NOT_YOUNG,
            false,
            new Bytes(/* total= */ 1, /* dead= */ 0, /* tombstones= */ 0, /* dirty= */ 0),
            NOTHING);

    rewriteFirstRecord(17);

    assertThat(deadline.progressAfter(began, marked, new Pass(4, 17 * DAY), 4, log).completed())
        .isEqualTo(PROGRESS.pending());
  }

  @Test
  void the_time_of_the_last_rewrite_increases_even_if_the_clock_goes_back() {
    rewriteFirstRecord(17);
    rewriteFirstRecord(16);

    assertThat(log.compaction().history().sweptAtMs()).isGreaterThan(17 * DAY);
  }

  @Test
  void scan_results_recorded_for_another_copy_of_the_log_are_ignored() {
    log =
        log.apply(
            new LogEvent.CompactionRecorded(7, Scan.NONE, PROGRESS.withErasedUntil(17 * DAY)));

    assertThat(log.compaction().history().erasure()).isEqualTo(PROGRESS);
  }
}
