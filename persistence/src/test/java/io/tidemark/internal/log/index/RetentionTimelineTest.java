package io.tidemark.internal.log.index;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogFixtures.InMemoryLog;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.storage.repair.TimelineRebuilder;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Compares the timeline with the exact time from which the age of each record counts. */
class RetentionTimelineTest {
  private final long seed = Seeds.ofThisRun();
  private final Random random = new Random(seed);
  private final InMemoryLog log = new InMemoryLog();
  private final List<Long> exactTimes = new ArrayList<>();
  private long nowMs = 1_800_000_000_000L;

  private static ByteBuffer batch(long offset, long timestamp, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    builder.append(timestamp, null, ByteBuffer.allocate(bytes), List.of());
    return builder.build(offset, 1);
  }

  private void append(long timestamp, int bytes) {
    long offset = exactTimes.size();
    log.add(new BatchesAppended(batch(offset, timestamp, bytes), offset).withWriteTime(nowMs));
    exactTimes.add(Math.max(timestamp, nowMs));
  }

  /** Appends records at intervals from milliseconds to hours, some with old timestamps. */
  private void appendAtRandom(int count, int bytes) {
    for (int i = 0; i < count; i++) {
      nowMs += random.nextLong(1L << random.nextInt(1, 26));
      append(random.nextInt(4) == 0 ? nowMs - DAYS.toMillis(30) : nowMs, bytes);
    }
  }

  private long exactEndOfRecordsBefore(long timeMs) {
    return exactTimes.stream().takeWhile(it -> it < timeMs).count();
  }

  /** Tries retention times from a second to years, as if each had just been set. */
  private void assertNeitherEarlyNorLate(RetentionTimeline timeline) {
    for (long retentionMs = 1_000;
        retentionMs < DAYS.toMillis(4_000);
        retentionMs += retentionMs / 9) {
      assertThat(timeline.endOfRecordsBefore(nowMs - retentionMs))
          .as("seed %s, retention of %s ms", seed, retentionMs)
          .isBetween(
              exactEndOfRecordsBefore(nowMs - retentionMs - retentionMs / 10),
              exactEndOfRecordsBefore(nowMs - retentionMs));
    }
  }

  @Test
  void with_any_retention_time_no_record_expires_early_or_more_than_a_tenth_late() {
    for (int round = 0; round < 10; round++) {
      appendAtRandom(500, /* bytes= */ 1);

      assertNeitherEarlyNorLate(log.state().timeline());
    }
    assertThat(log.state().timeline().size()).isLessThan(400);
  }

  @Test
  void a_log_that_is_copied_piece_by_piece_keeps_the_ages_of_its_records() {
    appendAtRandom(2_000, /* bytes= */ 1);
    RetentionTimeline copy = RetentionTimeline.EMPTY;

    for (long offset = 0; offset < exactTimes.size(); offset++) {
      copy =
          copy.append(
              List.of(RecordBatch.at(batch(offset, 0, 1), 0)),
              nowMs,
              log.state().timeline().datedRanges(offset, offset + 3));
    }

    assertNeitherEarlyNorLate(copy);
  }

  @Test
  void a_producer_whose_clock_is_ahead_neither_grows_the_timeline_nor_delays_retention_further() {
    for (int i = 0; i < 5_000; i++) {
      nowMs += 100;
      append(i % 2 == 0 ? nowMs : nowMs + HOURS.toMillis(1), /* bytes= */ 1);
    }
    nowMs += HOURS.toMillis(2);

    assertThat(log.state().timeline().size()).isLessThan(550);
    assertNeitherEarlyNorLate(log.state().timeline());
  }

  @Test
  void the_timeline_of_a_single_span_that_covers_a_year_is_rebuilt_from_its_events()
      throws IOException {
    for (int day = 0; day < 400; day++) {
      nowMs += DAYS.toMillis(1);
      append(day % 3 == 0 ? 0 : nowMs, /* bytes= */ 100);
    }

    assertThat(log.state().layout().index().size()).isEqualTo(1);
    assertNeitherEarlyNorLate(TimelineRebuilder.rebuild(log, "log", log.state(), nowMs));
  }

  @Test
  void a_rebuilt_timeline_ignores_truncated_records() throws IOException {
    appendAtRandom(100, /* bytes= */ 30_000);
    log.add(new LogEvent.LogTruncated(60));
    exactTimes.subList(60, 100).clear();
    appendAtRandom(100, /* bytes= */ 30_000);

    assertNeitherEarlyNorLate(TimelineRebuilder.rebuild(log, "log", log.state(), nowMs));
  }

  @Test
  void rebuilding_the_timeline_of_a_large_old_log_reads_few_of_its_events() throws IOException {
    for (int i = 0; i < 200; i++) {
      append(++nowMs, /* bytes= */ 100_000);
    }
    nowMs += HOURS.toMillis(1);
    int[] visited = {0};

    RetentionTimeline rebuilt =
        TimelineRebuilder.rebuild(
            (id, from, visitor) ->
                log.read(
                    id, from, (number, event) -> ++visited[0] > 0 && visitor.visit(number, event)),
            "log",
            log.state(),
            nowMs);

    assertThat(visited[0]).isLessThan(30);
    assertNeitherEarlyNorLate(rebuilt);
  }
}
