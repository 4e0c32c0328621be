package io.tidemark.internal.partition.compaction;

import static io.tidemark.internal.log.compaction.CompactionSettings.DEFAULT;
import static io.tidemark.internal.partition.CompactedPartition.DAY;
import static io.tidemark.internal.partition.CompactedPartition.TINY_BUFFERS;
import static io.tidemark.internal.partition.CompactedPartition.builder;
import static io.tidemark.internal.partition.CompactedPartition.inTransaction;
import static io.tidemark.internal.partition.CompactedPartition.recordAt;
import static io.tidemark.internal.partition.CompactedPartition.tombstone;
import static io.tidemark.internal.partition.CompactedPartition.tombstoneAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.partition.CompactedPartition;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When passes run by themselves, and what happens when they cannot. */
class CompactionScheduleTest {
  private static final long MINUTE = 60_000;

  private CompactedPartition partition =
      CompactedPartition.withSingleReplica(DEFAULT, TINY_BUFFERS);

  private void with(CompactionSettings settings) {
    partition = CompactedPartition.withSingleReplica(settings, TINY_BUFFERS);
  }

  private void writeKeys(int from, int to) {
    partition.write(
        IntStream.range(from, to).mapToObj(i -> "k" + (100 + i) + "=1").toArray(String[]::new));
  }

  @Test
  void a_log_with_only_distinct_keys_is_scanned_once_and_not_rewritten() {
    writeKeys(0, 20);

    for (int i = 0; i < 3; i++) {
      partition.advanceMs(DAY);
    }

    assertEquals(1, partition.status(1).passes());
    assertEquals(0, partition.log(1).compaction().passEndSequenceNr());
    assertNull(partition.log(1).compaction().runningPass());
  }

  @Test
  void compaction_starts_when_the_dirty_ratio_is_reached() {
    writeKeys(0, 20);
    partition.advanceMs(10 * MINUTE);
    writeKeys(0, 19);
    partition.advanceMs(10 * MINUTE);
    assertEquals(1, partition.status(1).passes());

    writeKeys(19, 20);
    partition.advanceMs(MINUTE);

    assertEquals(20, partition.records(1).size());
  }

  @Test
  void a_no_lag_record_is_compacted_at_once_while_other_records_wait_for_the_min_compaction_lag() {
    with(
        new CompactionSettings(
            /* deleteRetentionMs= */ DAY,
            /* minCleanableDirtyRatio= */ 0.5,
            /* minLagMs= */ DAY,
            /* maxLagMs= */ 7 * DAY));
    partition.write("a=1", "s=" + "1".repeat(100), "a=2");
    partition.advanceMs(10 * MINUTE);
    RecordBatchBuilder state = CompactedPartition.builder();
    ByteBuffer text = ByteBuffer.wrap(new byte[] {'s'});
    state.append(
        partition.scenario.wallClockMs(), text, text.duplicate(), List.of(KeepFromHeader.NO_LAG));
    partition.write(state.build(0, -1));

    partition.scenario.input(1, new ReplicaInput.LimitCompaction(4, 1 << 20));
    partition.advanceMs(MINUTE);
    assertEquals(
        List.of(recordAt(0, "a", "1"), recordAt(2, "a", "2"), recordAt(3, "s", "s")),
        partition.records(1));

    partition.advanceMs(6 * DAY);
    assertEquals(List.of(recordAt(2, "a", "2"), recordAt(3, "s", "s")), partition.records(1));
  }

  @Test
  void a_log_with_a_fifth_of_obsolete_records_is_rewritten_only_with_a_low_dirty_ratio() {
    for (double ratio : List.of(0.5, 0.01)) {
      with(
          new CompactionSettings(
              /* deleteRetentionMs= */ DAY,
              ratio,
              /* minLagMs= */ 0,
              /* maxLagMs= */ Long.MAX_VALUE));
      writeKeys(0, 20);
      writeKeys(0, 5);

      partition.advanceMs(MINUTE);

      assertEquals(ratio == 0.5 ? 25 : 20, partition.records(1).size());
    }
  }

  @Test
  void a_fast_growing_log_is_compacted_before_the_next_periodic_check() {
    for (int i = 0; i < 12; i++) {
      partition.write("a=" + "v".repeat(100_000));
    }

    assertThat(partition.log(1).liveBytes()).isLessThan(300_000);
  }

  private void writeMegabytes(int count) {
    for (int i = 0; i < count; i++) {
      partition.write("a=" + "v".repeat(1_000_000));
    }
  }

  @Test
  @Tag("long")
  void an_internal_topic_is_compacted_again_only_after_many_new_bytes_or_a_pause() {
    partition = CompactedPartition.ofInternalTopic(DEFAULT, TINY_BUFFERS);
    writeMegabytes(260);
    assertEquals(1, partition.status(1).passes());

    writeMegabytes(15);
    assertEquals(2, partition.status(1).passes());

    partition.advanceMs(40_000);
    assertEquals(3, partition.status(1).passes());
  }

  @Test
  void an_internal_topic_is_compacted_without_pauses_when_disk_space_is_low() {
    partition = CompactedPartition.ofInternalTopic(DEFAULT, TINY_BUFFERS);
    partition.scenario.replica(1).diskSpace = new ReplicaInput.DiskSpace(500 << 20, null);

    writeMegabytes(10);

    assertThat(partition.log(1).liveBytes()).isLessThan(3_000_000);
  }

  @Test
  void records_younger_than_the_min_compaction_lag_are_kept_and_supersede_nothing() {
    with(
        new CompactionSettings(
            /* deleteRetentionMs= */ DAY,
            /* minCleanableDirtyRatio= */ 0.1,
            /* minLagMs= */ 60 * MINUTE,
            /* maxLagMs= */ Long.MAX_VALUE));
    partition.write("a=1", "a=2");
    partition.advanceMs(50 * MINUTE);
    partition.write("a=3", "a=4");
    partition.advanceMs(11 * MINUTE);
    partition.compact(1);
    assertEquals(
        List.of(recordAt(1, "a", "2"), recordAt(2, "a", "3"), recordAt(3, "a", "4")),
        partition.records(1));

    partition.advanceMs(61 * MINUTE);

    assertEquals(List.of(recordAt(3, "a", "4")), partition.records(1));
  }

  /** Checks scenario c12 of docs/internals/protocol.md. */
  @Test
  void tombstones_in_an_idle_log_are_removed_after_the_delete_retention() {
    writeKeys(0, 20);
    partition.write(tombstone("k100"));
    partition.compact(1);
    partition.advanceMs(DAY - MINUTE);
    assertThat(partition.records(1)).endsWith(tombstoneAt(20, "k100"));

    partition.advanceMs(2 * MINUTE);
    long passes = partition.status(1).passes();
    partition.advanceMs(3 * DAY);

    assertThat(partition.records(1)).endsWith(recordAt(19, "k119", "1"));
    assertEquals(passes, partition.status(1).passes());
  }

  /** Checks scenario c12 of docs/internals/protocol.md. */
  @Test
  void
      the_max_compaction_lag_forces_a_rewrite_for_one_deleted_value_and_frees_older_journal_events() {
    with(
        new CompactionSettings(
            /* deleteRetentionMs= */ DAY,
            /* minCleanableDirtyRatio= */ 0.5,
            /* minLagMs= */ 0,
            /* maxLagMs= */ 4 * MINUTE));
    writeKeys(0, 20);
    partition.advanceMs(MINUTE);
    partition.write(tombstone("k100"));
    long deletion = partition.log(1).sequenceNr();

    partition.advanceMs(3 * MINUTE);
    long passes = partition.status(1).passes();
    partition.advanceMs(60 * MINUTE);

    assertThat(partition.records(1)).startsWith(recordAt(1, "k101", "1"));
    assertThat(partition.log(1).firstLiveSequenceNr()).isGreaterThan(deletion);
    assertEquals(passes, partition.status(1).passes());
  }

  /** Checks scenario c12 of docs/internals/protocol.md. */
  @Test
  void the_max_compaction_lag_also_erases_records_below_the_log_start_offset() {
    with(
        new CompactionSettings(
            /* deleteRetentionMs= */ DAY,
            /* minCleanableDirtyRatio= */ 0.5,
            /* minLagMs= */ 0,
            /* maxLagMs= */ 4 * MINUTE));
    writeKeys(0, 3);
    partition.advanceMs(MINUTE);
    long written = partition.log(1).sequenceNr();
    partition.scenario.deleteBefore(1, 3);
    partition.scenario.runUntilIdle();

    partition.advanceMs(3 * MINUTE);

    assertThat(partition.log(1).firstLiveSequenceNr()).isGreaterThan(written);
  }

  @Test
  void an_open_transaction_that_delays_compaction_beyond_the_max_lag_is_reported() {
    partition =
        new CompactedPartition(
            new CompactionSettings(
                /* deleteRetentionMs= */ DAY,
                /* minCleanableDirtyRatio= */ 0.5,
                /* minLagMs= */ 0,
                /* maxLagMs= */ 4 * MINUTE),
            TINY_BUFFERS,
            1);
    partition.store(
        1,
        0,
        builder("a=1").build(0, -1),
        inTransaction(/* producerId= */ 7, /* sequence= */ 0, "b=1"),
        builder(tombstone("a")).build(0, -1));
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);

    for (int i = 0; i < 5; i++) {
      partition.advanceMs(MINUTE);
    }

    assertThat(partition.status(1).overdueMs()).isGreaterThan(0);
    assertEquals(
        "the record at offset 1 is not committed, or its transaction is open",
        partition.status(1).overdueReason());
  }

  /** Checks scenario c09 of docs/internals/protocol.md. */
  @Test
  void a_compaction_without_enough_disk_space_fails_before_it_writes_and_is_retried() {
    writeKeys(0, 20);
    writeKeys(0, 20);
    partition.scenario.replica(1).diskSpace = new ReplicaInput.DiskSpace(500, "full");

    CompactResponse failed = partition.compact(1);
    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, failed.error());
    assertTrue(failed.message().contains("the disk has only 500"), failed.message());
    partition.scenario.settle();
    assertEquals(0, partition.log(1).deadBytes());
    partition.scenario.replica(1).diskSpace = new ReplicaInput.DiskSpace(5_000, "full");
    partition.advanceMs(1_000);

    assertNull(partition.status(1).failure());
    assertEquals(20, partition.records(1).size());
  }

  /** Checks scenario c15 of docs/internals/protocol.md. */
  @Test
  void a_compaction_that_always_fails_backs_off_is_reported_and_does_not_block_other_partitions() {
    CompactedPartition other = new CompactedPartition(DEFAULT, TINY_BUFFERS, 1);
    other.scenario.replica(1).throttle = partition.scenario.replica(1).throttle;
    other.scenario.electAlone(1, /* leaderEpoch= */ 1);
    other.scenario.runUntilIdle();
    other.write("a=1", "a=2");
    partition.write("a=1", "a=2");
    partition.scenario.replica(1).compactionFailure = "unreadable entry";

    for (int i = 0; i < 60; i++) {
      partition.advanceMs(1_000);
    }
    assertEquals(6, partition.scenario.replica(1).warnings.size());
    partition.advanceMs(180 * MINUTE);
    other.advanceMs(MINUTE);

    assertEquals("unreadable entry", partition.status(1).failure());
    assertEquals("the last pass failed: unreadable entry", partition.status(1).overdueReason());
    assertEquals(List.of(recordAt(0, "a", "1"), recordAt(1, "a", "2")), partition.records(1));
    assertEquals(List.of(recordAt(1, "a", "2")), other.records(1));
  }

  @Test
  void a_node_runs_one_compaction_at_a_time_and_a_removed_replica_releases_its_permit() {
    CompactedPartition other = new CompactedPartition(DEFAULT, TINY_BUFFERS, 1);
    other.scenario.replica(1).throttle = partition.scenario.replica(1).throttle;
    other.scenario.electAlone(1, /* leaderEpoch= */ 1);
    partition.write("a=1");
    partition.scenario.compactionPaused = true;
    long first = partition.scenario.compact(1);
    long second = other.scenario.compact(1);
    other.advanceMs(MINUTE);
    assertNull(other.scenario.compactResponse(second));

    partition.scenario.input(1, new ReplicaInput.Removed());
    other.advanceMs(100);

    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, partition.scenario.compactResponse(first).error());
    assertEquals(ErrorCode.NONE, other.scenario.compactResponse(second).error());
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 70})
  void replicas_that_wait_for_the_permit_compact_one_after_another_without_any_time_passing(
      int replicas) {
    partition.write("a=1");
    partition.scenario.compactionPaused = true;
    partition.scenario.compact(1);
    Map<CompactedPartition, Long> requests = new LinkedHashMap<>();
    for (int i = 0; i < replicas; i++) {
      CompactedPartition other = new CompactedPartition(DEFAULT, TINY_BUFFERS, 1);
      other.scenario.replica(1).throttle = partition.scenario.replica(1).throttle;
      other.scenario.electAlone(1, /* leaderEpoch= */ 1);
      other.scenario.runUntilIdle();
      other.write("a=1", "a=2");
      requests.put(other, other.scenario.compact(1));
      other.scenario.runUntilIdle();
      assertNull(other.scenario.compactResponse(requests.get(other)));
    }

    partition.scenario.compactionPaused = false;
    partition.scenario.runUntilIdle();

    requests.forEach(
        (other, token) -> {
          other.scenario.runUntilIdle();
          assertEquals(ErrorCode.NONE, other.scenario.compactResponse(token).error());
          assertEquals(List.of(recordAt(1, "a", "2")), other.records(1));
        });
  }

  @Test
  void a_hanging_read_fails_the_compaction_and_releases_the_permit_and_compaction_later_resumes() {
    partition.write("a=1", "a=2");
    partition.scenario.compactionPaused = true;
    long token = partition.scenario.compact(1);
    partition.runUntil(() -> partition.scenario.replica(1).runningCompaction != null);

    partition.advanceMs(3 * MINUTE);
    partition.advanceMs(3 * MINUTE);
    assertEquals(
        "a read of the log has not ended after 120 s",
        partition.scenario.compactResponse(token).message());
    assertNull(partition.log(1).compaction().runningPass());
    assertTrue(partition.scenario.replica(1).throttle.compaction().tryAcquire(this, () -> {}));
    partition.scenario.replica(1).throttle.compaction().release(this);
    partition.scenario.compactionPaused = false;
    partition.scenario.runUntilIdle();
    partition.advanceMs(MINUTE);

    assertEquals(List.of(recordAt(1, "a", "2")), partition.records(1));
  }

  @Test
  void a_compact_request_is_not_satisfied_by_a_pass_that_began_before_the_latest_tombstone() {
    partition.write("a=1", "b=1", tombstone("a"));
    partition.scenario.compactionPaused = true;
    long first = partition.scenario.compact(1);
    partition.runUntil(() -> partition.scenario.replica(1).runningCompaction != null);
    partition.write(tombstone("b"));
    partition.scenario.compactionPaused = false;

    partition.compact(1);

    assertEquals(ErrorCode.NONE, partition.scenario.compactResponse(first).error());
    assertEquals(List.of(tombstoneAt(2, "a"), tombstoneAt(3, "b")), partition.records(1));
  }

  /** Checks scenario c09 of docs/internals/protocol.md. */
  @Test
  void a_rewrite_stops_as_soon_as_the_remaining_retained_records_no_longer_fit_on_the_disk() {
    writeKeys(0, 40);
    writeKeys(0, 40);
    long token = partition.scenario.compact(1);
    partition.runUntil(() -> partition.log(1).compaction().runningPass() != null);
    long started = partition.log(1).sequenceNr();
    partition.runUntil(() -> partition.log(1).sequenceNr() > started);

    partition.scenario.replica(1).diskSpace = new ReplicaInput.DiskSpace(1_000, null);
    partition.scenario.settle();

    assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, partition.scenario.compactResponse(token).error());
    assertEquals(started + 2, partition.log(1).sequenceNr());
  }

  @Test
  void a_compaction_pauses_for_as_long_as_its_last_step_took() {
    partition.write("a=1");
    partition.scenario.compactionPaused = true;
    partition.scenario.compact(1);
    partition.runUntil(() -> partition.scenario.replica(1).runningCompaction != null);
    partition.scenario.advanceMs(40);
    partition.scenario.stepCompaction(1);

    partition.scenario.advanceMs(39);
    assertNull(partition.scenario.replica(1).runningCompaction);
    partition.scenario.advanceMs(1);
    assertNotNull(partition.scenario.replica(1).runningCompaction);
  }

  @Test
  void an_internal_topic_is_not_compacted_before_its_reader_sets_a_compaction_limit() {
    partition.write("a=1", "a=2");
    partition
        .scenario
        .withTopicConfig(CompactedPartition.topicConfig(DEFAULT, 1 << 20, true))
        .sendViews();
    partition.advanceMs(DAY);
    assertEquals(List.of(recordAt(0, "a", "1"), recordAt(1, "a", "2")), partition.records(1));

    partition.scenario.input(1, new ReplicaInput.LimitCompaction(2, 0));
    partition.advanceMs(MINUTE);

    assertEquals(List.of(recordAt(1, "a", "2")), partition.records(1));
  }
}
