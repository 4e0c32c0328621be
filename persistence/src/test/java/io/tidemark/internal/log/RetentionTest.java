package io.tidemark.internal.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogFixtures.InMemoryLog;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.producer.ProducerStates.Completeness;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests retention and timestamp lookups. Each batch has half a MiB, so the interval between two
 * index entries (a span) holds two batches.
 */
class RetentionTest {
  private static final int BATCH_BYTES = (1 << 19) + 1_000;
  private static final long NO_TIME_LIMIT = Long.MIN_VALUE;
  private static final long NO_SIZE_LIMIT = -1;

  private final InMemoryLog log = new InMemoryLog();

  /** One record with this timestamp. */
  private void append(long timestamp) {
    append(timestamp, BATCH_BYTES);
  }

  private void append(long timestamp, int bytes) {
    append(timestamp, bytes, /* appendedAt= */ timestamp);
  }

  private void append(long timestamp, int bytes, long appendedAt) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    builder.append(timestamp, null, ByteBuffer.allocate(bytes), List.of());
    long end = log.state().endOffset();
    log.add(new BatchesAppended(builder.build(end, 1), end).withWriteTime(appendedAt));
  }

  private void appendWithTimestamps(long... timestamps) {
    for (long timestamp : timestamps) {
      append(timestamp);
    }
  }

  private long logStartRetainingSince(long oldestTimestamp, long highWatermark) {
    return log.state().startAfterRetention(NO_SIZE_LIMIT, oldestTimestamp, highWatermark);
  }

  private long logStartRetainingBytes(long retentionBytes, long highWatermark) {
    return log.state().startAfterRetention(retentionBytes, NO_TIME_LIMIT, highWatermark);
  }

  private BatchReader.OffsetAndTimestamp find(long timestamp, long limit) {
    try {
      return new BatchReader(log, "log").findByTimestamp(log.state(), timestamp, limit);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void retention_without_limits_deletes_nothing() {
    appendWithTimestamps(1, 2, 3, 4, 5, 6);

    assertEquals(
        0, log.state().startAfterRetention(NO_SIZE_LIMIT, NO_TIME_LIMIT, /* maxOffset= */ 6));
  }

  @Test
  void size_retention_keeps_the_configured_size_plus_at_most_one_index_interval() {
    appendWithTimestamps(1, 2, 3, 4, 5, 6, 7, 8);

    assertEquals(6, logStartRetainingBytes(1, /* highWatermark= */ 8));
    assertEquals(4, logStartRetainingBytes(2L * BATCH_BYTES + 200, /* highWatermark= */ 8));
    assertEquals(4, logStartRetainingBytes(4L * BATCH_BYTES, /* highWatermark= */ 8));
    assertEquals(0, logStartRetainingBytes(8L * BATCH_BYTES, /* highWatermark= */ 8));
  }

  @Test
  void time_retention_deletes_expired_records_inside_an_index_interval() {
    appendWithTimestamps(1_000, 2_000, 3_000, 4_000, 5_000, 6_000);

    assertEquals(0, logStartRetainingSince(1_000, /* highWatermark= */ 6));
    assertEquals(1, logStartRetainingSince(2_000, /* highWatermark= */ 6));
    assertEquals(2, logStartRetainingSince(2_001, /* highWatermark= */ 6));
    assertEquals(5, logStartRetainingSince(5_001, /* highWatermark= */ 6));
    assertEquals(6, logStartRetainingSince(6_001, /* highWatermark= */ 6));
  }

  @Test
  void records_above_the_high_watermark_are_never_deleted() {
    appendWithTimestamps(10, 20, 30, 40);

    assertEquals(3, logStartRetainingSince(99, /* highWatermark= */ 3));
    assertEquals(1, logStartRetainingBytes(1, /* highWatermark= */ 1));
  }

  @Test
  void one_recent_record_among_old_ones_retains_all_later_records() {
    appendWithTimestamps(1_000, 2_000, 9_900, 1_000, 2_000, 3_000);

    assertEquals(2, logStartRetainingSince(5_000, /* highWatermark= */ 6));
  }

  @Test
  void a_record_with_neither_timestamp_nor_append_time_never_expires() {
    append(-1);

    assertEquals(0, logStartRetainingSince(Long.MAX_VALUE, /* highWatermark= */ 1));
  }

  @Test
  void size_and_time_retention_stay_correct_after_the_log_start_advances_and_the_log_recovers() {
    appendWithTimestamps(1_000, 2_000, 3_000, 4_000, 5_000, 6_000);
    log.add(new LogStartAdvanced(2));
    log.restart();

    assertEquals(4, logStartRetainingSince(4_001, /* highWatermark= */ 6));
    assertEquals(4, logStartRetainingBytes(2L * BATCH_BYTES, /* highWatermark= */ 6));
    assertEquals(2, logStartRetainingBytes(5L * BATCH_BYTES, /* highWatermark= */ 6));
  }

  @Test
  void records_of_a_truncated_index_interval_affect_neither_size_nor_time_retention() {
    appendWithTimestamps(10, 20, 30, 999);
    log.add(new LogTruncated(2));
    appendWithTimestamps(40, 50);

    assertEquals(0, logStartRetainingBytes(4L * BATCH_BYTES, /* highWatermark= */ 4));
    assertEquals(4, logStartRetainingSince(51, /* highWatermark= */ 4));
  }

  @Test
  void the_oldest_journal_event_needed_for_reads_advances_with_the_log_start_offset() {
    append(10);
    append(20);
    append(30);
    log.add(new LogStartAdvanced(1));
    assertEquals(1, log.state().firstLiveSequenceNr());

    log.add(new LogStartAdvanced(2));
    assertEquals(3, log.state().firstLiveSequenceNr());
    log.add(new LogRestarted(7));

    assertEquals(log.state().sequenceNr() + 1, log.state().firstLiveSequenceNr());
  }

  @Test
  void a_timestamp_lookup_finds_the_first_record_at_or_after_the_timestamp() {
    appendWithTimestamps(10, 30, 20, 50, 40);

    assertEquals(
        new BatchReader.OffsetAndTimestamp(0, 10), find(/* timestamp= */ 0, /* limit= */ 5));
    assertEquals(
        new BatchReader.OffsetAndTimestamp(1, 30), find(/* timestamp= */ 11, /* limit= */ 5));
    assertEquals(
        new BatchReader.OffsetAndTimestamp(3, 50), find(/* timestamp= */ 31, /* limit= */ 5));
    assertNull(find(/* timestamp= */ 51, /* limit= */ 5));
  }

  @Test
  void a_timestamp_lookup_finds_only_records_between_the_log_start_and_the_offset_limit() {
    appendWithTimestamps(10, 30, 20, 50, 40);
    log.add(new LogStartAdvanced(2));

    assertEquals(
        new BatchReader.OffsetAndTimestamp(2, 20), find(/* timestamp= */ 0, /* limit= */ 5));
    assertNull(find(/* timestamp= */ 31, /* limit= */ 3));
  }

  @Test
  void a_timestamp_lookup_ignores_truncated_records() {
    appendWithTimestamps(10, 90, 20);
    log.add(new LogTruncated(1));
    appendWithTimestamps(30, 40);

    assertEquals(
        new BatchReader.OffsetAndTimestamp(1, 30), find(/* timestamp= */ 11, /* limit= */ 3));
    assertNull(find(/* timestamp= */ 90, /* limit= */ 3));
  }

  @Test
  void a_record_with_a_future_timestamp_ages_from_it_and_does_not_delay_earlier_records() {
    append(/* timestamp= */ 10, /* bytes= */ 10, /* appendedAt= */ 10);
    append(/* timestamp= */ 1_000_000, /* bytes= */ 10, /* appendedAt= */ 11);
    append(/* timestamp= */ 12, /* bytes= */ 10, /* appendedAt= */ 12);

    assertEquals(1, logStartRetainingSince(11, /* highWatermark= */ 3));
    assertEquals(1, logStartRetainingSince(1_000_000, /* highWatermark= */ 3));
    assertEquals(3, logStartRetainingSince(1_000_001, /* highWatermark= */ 3));
  }

  @Test
  void deleting_a_record_with_a_future_timestamp_lets_the_records_behind_it_expire() {
    append(/* timestamp= */ 1_000_000, /* bytes= */ 10, /* appendedAt= */ 11);
    append(/* timestamp= */ 12, /* bytes= */ 10, /* appendedAt= */ 12);

    log.add(new LogStartAdvanced(1));

    assertEquals(2, logStartRetainingSince(13, /* highWatermark= */ 2));
  }

  @Test
  void a_timestamp_in_microseconds_expires_by_its_append_time_but_is_found_by_a_search() {
    long nowMs = 1_800_000_000_000L;
    append(/* timestamp= */ nowMs * 1_000, /* bytes= */ 10, /* appendedAt= */ nowMs);

    assertEquals(0, logStartRetainingSince(nowMs, /* highWatermark= */ 1));
    assertEquals(1, logStartRetainingSince(nowMs + 1, /* highWatermark= */ 1));
    assertEquals(
        new BatchReader.OffsetAndTimestamp(0, nowMs * 1_000), find(nowMs + 1, /* limit= */ 1));
  }

  @Test
  void a_record_with_an_old_timestamp_ages_from_its_append_but_is_found_by_its_timestamp() {
    append(/* timestamp= */ 1, /* bytes= */ 10, /* appendedAt= */ 5_000);
    log.restart();

    assertEquals(0, logStartRetainingSince(5_000, /* highWatermark= */ 1));
    assertEquals(1, logStartRetainingSince(5_001, /* highWatermark= */ 1));
    assertEquals(
        new BatchReader.OffsetAndTimestamp(0, 1), find(/* timestamp= */ 1, /* limit= */ 1));
    assertNull(find(/* timestamp= */ 2, /* limit= */ 1));
  }

  @Test
  void a_record_with_an_unknown_append_time_ages_from_the_next_append() {
    append(/* timestamp= */ 1, /* bytes= */ 10, BatchesAppended.UNKNOWN);
    assertEquals(0, logStartRetainingSince(Long.MAX_VALUE, /* highWatermark= */ 1));

    append(/* timestamp= */ 9_000, /* bytes= */ 10, /* appendedAt= */ 5_000);

    assertEquals(0, logStartRetainingSince(5_000, /* highWatermark= */ 2));
    assertEquals(1, logStartRetainingSince(5_001, /* highWatermark= */ 2));
  }

  @Test
  void a_record_without_a_timestamp_expires_by_its_append_time() {
    append(/* timestamp= */ -1, BATCH_BYTES, /* appendedAt= */ 10);

    assertEquals(0, logStartRetainingSince(10, /* highWatermark= */ 1));
    assertEquals(1, logStartRetainingSince(11, /* highWatermark= */ 1));
  }

  @Test
  void a_timestamp_lookup_ignores_a_deleted_record_with_a_later_timestamp() {
    appendWithTimestamps(10, 99, 20, 30, 40, 50);
    log.add(new LogStartAdvanced(2));

    assertEquals(
        new BatchReader.OffsetAndTimestamp(5, 50), find(/* timestamp= */ 41, /* limit= */ 6));
    assertNull(find(/* timestamp= */ 51, /* limit= */ 6));
  }

  @Test
  void snapshots_record_that_producers_may_be_unknown_only_if_the_replica_skipped_batches() {
    append(10);
    log.add(new LogStartAdvanced(1));
    assertEquals(Completeness.COMPLETE, fromSnapshot().producers().completeness());
    log.add(new LogRestarted(7));
    assertEquals(Completeness.AWAITS_LEADER, fromSnapshot().producers().completeness());
    log.add(new LogRestarted(0));
    assertEquals(Completeness.COMPLETE, fromSnapshot().producers().completeness());
    log.add(
        new LogRestarted(
            /* startOffset= */ 0, /* cleanedHighWatermark= */ 3, /* tombstonesRemovedBelow= */ 0));
    assertEquals(Completeness.AWAITS_LEADER, fromSnapshot().producers().completeness());
  }

  @Test
  void the_producers_that_the_leader_has_supplied_survive_event_and_snapshot_serialization() {
    var batch = new ProducerStates.Batch((short) 1, 2, 3, 5, 6);
    var learned = ProducerStates.of(Map.of(4L, List.of(batch))).with(Completeness.INCOMPLETE);
    LogEvent event = new LogEvent.ProducersLearned(learned);
    ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, bytes);

    log.add(new LogRestarted(7));
    log.add(LogEventCodec.decode(bytes.flip()));

    assertEquals(learned, fromSnapshot().producers());
    assertEquals(Completeness.INCOMPLETE, fromSnapshot().producers().completeness());
  }

  @Test
  void the_hourly_offsets_for_producer_expiry_survive_event_and_snapshot_serialization() {
    append(10);
    LogEvent aged = new LogEvent.ProducersAged(1, true);
    ByteBuffer bytes = ByteBuffer.allocate(64);
    LogEventCodec.encode(aged, bytes);
    assertEquals(aged, LogEventCodec.decode(bytes.flip()));
    log.add(aged);
    assertEquals(List.of(1L), fromSnapshot().producers().hourlyHighWatermarks());
  }

  private LogState fromSnapshot() {
    ByteBuffer bytes = ByteBuffer.allocate(LogStateCodec.sizeOf(log.state()));
    LogStateCodec.encode(log.state(), bytes);
    return LogStateCodec.decode(bytes.flip());
  }
}
