package io.tidemark.internal.partition;

import static io.tidemark.internal.log.compaction.CompactionSettings.DEFAULT;
import static io.tidemark.internal.partition.CompactedPartition.DAY;
import static io.tidemark.internal.partition.CompactedPartition.TINY_BUFFERS;
import static io.tidemark.internal.partition.CompactedPartition.abortMarker;
import static io.tidemark.internal.partition.CompactedPartition.builder;
import static io.tidemark.internal.partition.CompactedPartition.commitMarker;
import static io.tidemark.internal.partition.CompactedPartition.inTransaction;
import static io.tidemark.internal.partition.CompactedPartition.recordAt;
import static io.tidemark.internal.partition.CompactedPartition.tombstone;
import static io.tidemark.internal.partition.CompactedPartition.tombstoneAt;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which records survive a pass, and how they are read. */
class LogCompactorTest {
  private static final long TIME = ScenarioBatches.TIMESTAMP;
  private static final int LOG_APPEND_TIME_ATTRIBUTE = 8;
  private static final CompactionSizes ROOM_FOR_EIGHT_MARKS =
      new CompactionSizes(
          /* keyMapBytes= */ 240,
          /* replacedRecordsBytes= */ 1,
          /* readBytes= */ 200,
          /* eventBytes= */ 100,
          /* batchBytes= */ 100);

  private CompactedPartition partition =
      CompactedPartition.withSingleReplica(DEFAULT, TINY_BUFFERS);

  private void startWith(CompactionSizes sizes, ByteBuffer... batches) {
    partition = new CompactedPartition(DEFAULT, sizes, 1);
    partition.store(1, 0, batches);
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);
    partition.scenario.settle();
  }

  @Test
  void compaction_keeps_the_last_record_of_each_key_at_its_offset() {
    partition.write("a=1", "b=1", "a=2", "c=1", tombstone("b"));
    long before = partition.log(1).liveBytes();

    CompactResponse response = partition.compact(1);

    assertEquals(
        List.of(recordAt(2, "a", "2"), recordAt(3, "c", "1"), tombstoneAt(4, "b")),
        partition.records(1));
    assertEquals(before - partition.log(1).liveBytes(), response.freedBytes());
    assertEquals(partition.log(1).liveBytes(), response.remainingBytes());
    assertThat(response.freedBytes()).isGreaterThan(0);
  }

  @Test
  void compaction_keeps_records_without_a_key() {
    startWith(TINY_BUFFERS, builder("x", "a=1", "", "a=2").build(0, -1));

    partition.compact(1);

    assertEquals(
        List.of(
            recordAt(0, /* key= */ null, "x"),
            recordAt(2, /* key= */ null, /* value= */ null),
            recordAt(3, "a", "2")),
        partition.records(1));
  }

  @ParameterizedTest
  @EnumSource(Compression.class)
  void retained_records_keep_their_compression_codec_timestamps_and_headers(Compression codec) {
    for (int i = 0; i < 20; i++) {
      RecordBatchBuilder builder = builder(codec, TIME - 7 * i, "same=" + i);
      builder.append(
          TIME + i,
          UTF_8.encode("k" + i),
          UTF_8.encode("v"),
          List.of(new Header("h", UTF_8.encode("" + i))));
      partition.write(builder.setProducer(9, (short) 0, 2 * i).build(0, -1));
    }
    List<Record> before =
        partition.batches(1).stream().flatMap(it -> it.records().stream()).toList();

    partition.compact(1);

    List<RecordBatch> after = partition.batches(1);
    assertEquals(
        before.stream().filter(it -> it.offset() % 2 == 1 || it.offset() == 38).toList(),
        after.stream().flatMap(it -> it.records().stream()).toList());
    assertEquals(Set.of(codec), Set.copyOf(after.stream().map(RecordBatch::compression).toList()));
  }

  @Test
  void retained_records_keep_their_log_append_time_and_timestamp_type() {
    List<ByteBuffer> batches = new ArrayList<>();
    for (String record : List.of("a=1", "a=2", "b=1")) {
      RecordBatch batch = RecordBatch.at(builder(record).build(0, -1), 0);
      batches.add(batch.withLogAppendTime(TIME + batches.size()).buffer());
    }
    startWith(TINY_BUFFERS, batches.toArray(ByteBuffer[]::new));

    partition.compact(1);

    assertEquals(List.of(recordAt(1, "a", "2"), recordAt(2, "b", "1")), partition.records(1));
    assertThat(partition.batches(1))
        .allMatch(batch -> batch.attributes() == LOG_APPEND_TIME_ATTRIBUTE);
    assertEquals(
        List.of(TIME + 1, TIME + 2),
        partition.batches(1).stream().map(batch -> batch.records().get(0).timestamp()).toList());
  }

  @Test
  void records_of_aborted_and_open_transactions_do_not_supersede_earlier_values() {
    startWith(
        TINY_BUFFERS,
        builder("a=1", "b=1", "c=1").build(0, -1),
        inTransaction(/* producerId= */ 7, /* sequence= */ 0, "a=aborted"),
        inTransaction(/* producerId= */ 8, /* sequence= */ 0, "b=2"),
        abortMarker(/* producerId= */ 7),
        commitMarker(/* producerId= */ 8),
        inTransaction(/* producerId= */ 9, /* sequence= */ 0, "c=open"));

    partition.compact(1);

    assertEquals(
        List.of(
            recordAt(0, "a", "1"),
            recordAt(2, "c", "1"),
            recordAt(4, "b", "2"),
            recordAt(7, "c", "open")),
        partition.records(1));
    assertEquals(7, partition.log(1).lastStableOffset(8));
    assertEquals(List.of(), partition.log(1).transactions().aborted().overlapping(0, 8));
  }

  @Test
  void a_keep_from_header_supersedes_only_records_below_its_offset_and_never_expires() {
    for (long keepFrom : new long[] {0, 0, 0, 2, 0}) {
      RecordBatchBuilder builder = builder();
      builder.append(
          TIME,
          UTF_8.encode("id"),
          keepFrom == 0 ? UTF_8.encode("event") : null,
          List.of(KeepFromHeader.header(keepFrom)));
      partition.write(builder.build(0, -1));
    }
    partition.write(tombstone("gone"));

    partition.compact(1);
    partition.advanceMs(2 * DAY);

    assertEquals(
        List.of(recordAt(2, "id", "event"), tombstoneAt(3, "id"), recordAt(4, "id", "event")),
        partition.records(1));
  }

  @Test
  void a_stream_link_header_retains_earlier_records_of_its_key_only_in_an_internal_topic() {
    CompactedPartition internal =
        CompactedPartition.ofInternalTopic(
            CompactionSettings.DEFAULT, CompactedPartition.TINY_BUFFERS);
    for (CompactedPartition each : List.of(partition, internal)) {
      for (int i = 0; i < 4; i++) {
        RecordBatchBuilder builder = builder();
        builder.append(
            TIME,
            UTF_8.encode("id"),
            UTF_8.encode("e"),
            new StreamLinkHeader(i - 1, i).headers(i == 2 ? 1 : 0));
        each.write(builder.build(0, -1));
      }
      each.compact(1);
    }

    assertEquals(
        List.of(recordAt(1, "id", "e"), recordAt(2, "id", "e"), recordAt(3, "id", "e")),
        internal.records(1));
    assertEquals(List.of(recordAt(3, "id", "e")), partition.records(1));
  }

  @Test
  void records_at_or_above_the_compaction_limit_are_kept_and_supersede_nothing() {
    partition.write("a=1", "a=2", "a=3", "a=4");
    partition.scenario.input(1, new ReplicaInput.LimitCompaction(2, 0));
    partition.compact(1);
    assertEquals(
        List.of(recordAt(1, "a", "2"), recordAt(2, "a", "3"), recordAt(3, "a", "4")),
        partition.records(1));

    partition.scenario.input(1, new ReplicaInput.LimitCompaction(4, 0));
    partition.compact(1);

    assertEquals(List.of(recordAt(3, "a", "4")), partition.records(1));
  }

  /** Checks scenario c08 of docs/internals/protocol.md. */
  @Test
  void a_one_byte_disk_read_continues_past_empty_compacted_batches_until_it_has_a_record() {
    for (int producer = 0; producer < 5; producer++) {
      partition.write(
          builder("p" + producer + "=1", "a=1").setProducer(producer, (short) 0, 0).build(0, -1));
      partition.write(builder("a=2").setProducer(producer, (short) 0, 2).build(0, -1));
    }
    partition.write(tombstone("a"));
    partition.compact(1);
    partition.advanceMs(2 * DAY);
    partition.write("z=1");
    LogState log = partition.log(1);

    for (long offset = 0; offset < log.endOffset(); offset++) {
      long from = offset;
      List<RecordBatch> read =
          RecordBatches.parse(
              partition.scenario.replica(1).disk.read(log, from, log.endOffset(), 1));
      FetchResponse toOwnClient =
          partition.scenario.fetch(
              1,
              FetchRequest.forConsumer(
                  ReplicaScenario.PARTITION,
                  /* leaderEpoch= */ -1,
                  from,
                  /* maxWaitMs= */ 0,
                  /* maxBytes= */ 1));

      assertThat(read.get(0).baseOffset()).isLessThanOrEqualTo(from);
      assertEquals(
          1,
          read.stream()
              .flatMap(it -> it.records().stream())
              .filter(it -> it.offset() >= from)
              .count());
      assertEquals(read.get(0).buffer(), toOwnClient.records());
    }
  }

  /** Checks scenario c09 of docs/internals/protocol.md. */
  @Test
  void a_crash_at_any_point_of_a_compaction_leaves_either_the_original_or_the_compacted_records() {
    String[] records =
        IntStream.range(0, 30).mapToObj(i -> "k" + i % 15 + "=" + i).toArray(String[]::new);
    Set<List<CompactedPartition.StoredRecord>> seen = new LinkedHashSet<>();
    for (int events = 1; seen.size() < 2; events++) {
      partition = CompactedPartition.withSingleReplica(DEFAULT, TINY_BUFFERS);
      partition.write(records);
      seen.add(partition.records(1));
      long crashAt = partition.log(1).sequenceNr() + events;
      partition.scenario.compact(1);
      partition.runUntil(() -> partition.log(1).sequenceNr() == crashAt);
      seen.add(partition.records(1));

      partition.scenario.replica(1).core.close();
      partition.scenario.crash(1);
      partition.scenario.restart(1);
      partition.compact(1);

      assertEquals(15, partition.records(1).size());
      if (seen.size() != 1) {
        assertThat(events).isGreaterThan(3);
        assertThat(seen).contains(partition.records(1));
      }
    }
  }

  /** Checks scenario c10 of docs/internals/protocol.md. */
  @Test
  void a_read_that_races_with_a_compaction_does_not_fail_with_offset_out_of_range() {
    partition.write("a=1", "a=2");
    LogState before = partition.log(1);
    FetchResponse head = LogResponses.emptyFetch(before, 2, FetchResponse.CurrentLeader.UNKNOWN);
    ReplicaEffect.ReadAndRespond read =
        new ReplicaEffect.ReadAndRespond(
            /* token= */ 1,
            head,
            /* fromOffset= */ 0,
            /* limitOffset= */ 2,
            /* maxBytes= */ 100,
            before,
            /* throttled= */ false,
            /* readsCommitted= */ false,
            /* zeroCopy= */ false,
            /* untilRecord= */ false);
    FetchResponse late = read.responseUpToGap(builder("a=2").build(1, 1));
    ListOffsetsResponse none = ListOffsetsResponse.of(-1, FetchResponse.CurrentLeader.UNKNOWN);
    partition.compact(1);

    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, read.revalidate(late, before).error());
    assertEquals(head, read.revalidate(late, partition.log(1)));
    assertTrue(
        new ReplicaEffect.SearchAndRespond(
                /* token= */ 1, none, /* timestamp= */ 0, /* limitOffset= */ 2, before)
            .revalidate(none, partition.log(1))
            .error()
            .isRetriable());
  }

  /** Writes ten keys twice, and begins a pass that has written its first event. */
  private long sweeping() {
    for (int i = 0; i < 20; i++) {
      partition.write(
          builder(Compression.NONE, TIME + 10 * i, "k" + i % 10 + "=" + "v".repeat(30))
              .build(0, -1));
    }
    long token = partition.scenario.compact(1);
    partition.runUntil(() -> partition.log(1).compaction().runningPass() != null);
    long started = partition.log(1).sequenceNr();
    partition.runUntil(() -> partition.log(1).sequenceNr() > started);
    assertNotNull(partition.log(1).compaction().runningPass());
    return token;
  }

  /** Checks scenario c11 of docs/internals/protocol.md. */
  @Test
  void records_deleted_during_a_compaction_stay_deleted() {
    sweeping();
    long pinned = partition.log(1).firstLiveSequenceNr();

    partition.scenario.deleteBefore(1, 18);
    partition.runUntil(() -> partition.log(1).startOffset() == 18);
    assertEquals(pinned, partition.log(1).firstLiveSequenceNr());
    partition.scenario.settle();

    assertEquals(20, partition.log(1).compaction().endOffset());
    assertEquals(2, partition.records(1).size());
  }

  /** Checks scenario c11 of docs/internals/protocol.md. */
  @Test
  void records_appended_during_a_compaction_are_readable_in_order_during_and_after_it() {
    sweeping();
    partition.scenario.compactionPaused = true;
    while (partition.log(1).compaction().runningPass() != null) {
      partition.write("new=1");
      partition.batches(1);
      partition.advanceMs(1_000);
      partition.scenario.stepCompaction(1);
      partition.scenario.runUntilIdle();
    }

    assertThat(partition.log(1).endOffset()).isGreaterThan(22);
    assertEquals(partition.log(1).endOffset() - 10, partition.records(1).size());
  }

  /** Checks scenario c11 of docs/internals/protocol.md. */
  @Test
  void switching_the_cleanup_policy_to_delete_aborts_the_compaction_and_keeps_all_records() {
    long token = sweeping();

    partition.scenario.withTopicConfig(ScenarioTopics.keepingAll(1, 1 << 20)).sendViews();
    partition.advanceMs(DAY);

    assertEquals(ErrorCode.INVALID_CONFIG, partition.scenario.compactResponse(token).error());
    assertNull(partition.log(1).compaction().runningPass());
    assertEquals(20, partition.records(1).size());
  }

  /** Checks scenario c11 of docs/internals/protocol.md. */
  @Test
  void a_timestamp_search_finds_the_next_retained_record_in_the_compacted_and_uncompacted_ranges() {
    sweeping();
    partition.scenario.settle();
    partition.write(builder(Compression.NONE, TIME + 500, "new=1").build(0, -1));

    assertEquals(
        List.of(10L, 16L, 20L, -1L),
        LongStream.of(0, 151, 191, 501)
            .mapToObj(
                it ->
                    partition
                        .scenario
                        .listOffsets(1, ListOffsetsRequest.Position.AT_TIME, TIME + it)
                        .offset())
            .toList());
  }

  /** Checks scenario c11 of docs/internals/protocol.md. */
  @Test
  void time_and_size_retention_apply_to_the_compacted_range() {
    sweeping();
    partition.scenario.settle();
    partition.write(builder(Compression.NONE, TIME + 500, "new=1").build(0, -1));
    LogState log = partition.log(1);
    long appended = log.liveBytes() - log.compaction().bytes();

    assertEquals(0, log.startAfterRetention(log.liveBytes(), TIME - 1, 21));
    assertEquals(19, log.startAfterRetention(appended + 1, Long.MIN_VALUE, 21));
    assertEquals(20, log.startAfterRetention(appended, Long.MIN_VALUE, 21));
    assertEquals(21, log.startAfterRetention(-1, TIME + DAY, 21));
  }

  @Test
  void compaction_neither_resets_the_age_of_records_nor_merges_it_with_that_of_younger_ones() {
    long firstAppendMs = partition.scenario.wallClockMs();
    for (String record : List.of("a=1", "b=1", "b=2", "c=1")) {
      partition.write(builder(Compression.NONE, TIME - DAY, record).build(0, -1));
      partition.scenario.advanceMs(10_000);
    }

    partition.compact(1);

    LogState log = partition.log(1);
    assertEquals(3, partition.records(1).size());
    assertEquals(0, log.startAfterRetention(-1, firstAppendMs, 4));
    assertEquals(1, log.startAfterRetention(-1, firstAppendMs + 9_000, 4));
    assertEquals(3, log.startAfterRetention(-1, firstAppendMs + 29_000, 4));
  }

  /** Checks scenario c13 of docs/internals/protocol.md. */
  @Test
  void ten_times_more_keys_than_the_key_map_holds_are_compacted_in_one_pass() {
    partition.write(
        IntStream.range(0, 160).mapToObj(i -> "k" + i % 80 + "=" + i).toArray(String[]::new));

    partition.compact(1);

    assertThat(partition.records(1)).startsWith(recordAt(80, "k0", "80"), recordAt(81, "k1", "81"));
    assertEquals(80, partition.records(1).size());
    assertEquals(1, partition.status(1).passes());
  }

  /** Checks scenario c13 of docs/internals/protocol.md. */
  @Test
  void compaction_takes_several_passes_when_the_memory_for_keys_and_for_marks_runs_out() {
    startWith(
        ROOM_FOR_EIGHT_MARKS,
        builder(
                IntStream.range(0, 160)
                    .mapToObj(i -> "k" + i % 80 + "=" + i)
                    .toArray(String[]::new))
            .build(0, -1));

    partition.compact(1);

    assertThat(partition.values(1))
        .isEqualTo(IntStream.range(80, 160).mapToObj(String::valueOf).toList());
    assertThat(partition.status(1).passes()).isGreaterThan(2);
  }

  @Test
  void a_pass_without_memory_for_its_marks_still_removes_all_that_a_record_supersedes() {
    startWith(
        ROOM_FOR_EIGHT_MARKS,
        builder(IntStream.range(0, 60).mapToObj(i -> "k" + i % 2 + "=" + i).toArray(String[]::new))
            .build(0, -1));

    assertEquals(List.of(recordAt(58, "k0", "58"), recordAt(59, "k1", "59")), partition.records(1));
    assertThat(partition.status(1).passes()).as("the second finds nothing").isLessThanOrEqualTo(2);
  }

  /** Checks scenario c13 of docs/internals/protocol.md. */
  @Test
  void a_transaction_marker_does_not_supersede_a_record_with_the_same_key() {
    RecordBatchBuilder builder = builder("a=1", "a=2", "a=3");
    builder.append(
        TIME,
        RecordBatch.at(commitMarker(/* producerId= */ 7), 0).records().get(0).key(),
        UTF_8.encode("mine"),
        List.of());
    startWith(
        TINY_BUFFERS,
        builder.build(0, -1),
        inTransaction(/* producerId= */ 7, /* sequence= */ 0, "a=4"),
        commitMarker(/* producerId= */ 7));

    partition.compact(1);

    assertThat(partition.values(1)).endsWith("mine", "4");
    assertThat(partition.records(1)).endsWith(recordAt(4, "a", "4"));
  }

  /** Checks scenario c14 of docs/internals/protocol.md. */
  @Test
  void a_large_batch_is_retained_without_recompression_even_after_the_size_limit_is_lowered() {
    ByteBuffer large =
        builder(Compression.GZIP, TIME, "large=" + "abc".repeat(10_000)).build(0, -1);
    // The last bytes of gzip's header name the level and the system; no compressor here writes
    // these.
    large.putShort(RecordBatch.HEADER_BYTES + 8, (short) 0x0203);
    CRC32C crc = new CRC32C();
    crc.update(large.slice(21, large.limit() - 21));
    large.putInt(17, (int) crc.getValue());
    partition.write("a=1", "a=2");
    partition.write(large);
    partition
        .scenario
        .withTopicConfig(CompactedPartition.topicConfig(DEFAULT, 100, false))
        .sendViews();

    partition.compact(1);

    assertEquals(2, partition.batches(1).size());
    assertEquals(
        ParsedBatches.parseAndAssignOffsets(large, 2, 1), partition.batches(1).get(1).buffer());
  }

  /** Checks scenario c14 of docs/internals/protocol.md. */
  @Test
  void a_log_with_a_gap_of_more_than_four_billion_offsets_can_be_compacted() {
    BatchRewriter removed = new BatchRewriter(0, 100);
    removed.merge(RecordBatch.at(builder("a=1").build(0, 0), 0), record -> true);
    removed.coverTo(1L << 32);
    partition = new CompactedPartition(DEFAULT, TINY_BUFFERS, 1);
    partition
        .scenario
        .replica(1)
        .with(new LogEvent.BatchesAppended(removed.takeFinished(1_000), 1L << 32));
    partition.scenario.electAlone(1, /* leaderEpoch= */ 1);
    partition.scenario.settle();
    partition.write("b=1", "a=2");

    partition.compact(1);

    assertEquals(
        List.of(recordAt(4294967296L, "b", "1"), recordAt(4294967297L, "a", "2")),
        partition.records(1));
  }

  @Test
  void no_compacted_batch_spans_two_leader_epochs() {
    partition.write("a=1", "b=1");
    partition.scenario.electAlone(1, /* leaderEpoch= */ 2);
    partition.scenario.runUntilIdle();
    partition.write("a=2", "b=2");

    partition.compact(1);

    assertEquals(
        List.of(0L, 2L), partition.batches(1).stream().map(RecordBatch::baseOffset).toList());
    assertEquals(
        List.of(1, 2), partition.batches(1).stream().map(RecordBatch::leaderEpoch).toList());
  }
}
