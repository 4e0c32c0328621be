package io.tidemark.internal.log.index;

import static io.tidemark.internal.log.TestBatch.records;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.LogStateCodec;
import io.tidemark.internal.log.QuorumLogState;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates logs of up to 10 TiB by building only their state and index. Event n holds record n −
 * 1, in a batch that counts as 16 MiB.
 */
class LargeLogTest {
  private static final int MIB = 1 << 20;
  private static final int BATCH = 16 * MIB;
  private static final long GIB = 1L << 30;
  private static final long DAY = 86_400_000;

  private static LogLayout append(LogLayout layout, long offset, long timestamp) {
    return layout.append(offset, offset + 1, BATCH, new MaxTimestamp(timestamp, timestamp));
  }

  private static LogLayout grown(long bytes) {
    LogLayout layout = LogLayout.EMPTY;
    for (long i = 0; i < bytes / BATCH; i++) {
      layout = append(layout, i, i);
    }
    return layout;
  }

  private static LogState state(long start, long end, LogLayout layout) {
    return new LogState(
        end,
        start,
        end,
        end,
        end * BATCH,
        LeaderEpochs.EMPTY,
        ProducerStates.EMPTY,
        QuorumLogState.NONE,
        layout,
        CompactionState.NONE,
        RetentionTimeline.EMPTY);
  }

  @ParameterizedTest
  @ValueSource(longs = {8, 64, 1_024, 10_240})
  @Tag("long")
  void a_log_exceeds_its_retention_size_only_slightly(long retentionGib) {
    long retention = retentionGib * GIB;
    LogLayout layout = LogLayout.EMPTY;
    long most = 0;
    for (long i = 0; i < retention / BATCH * 5 / 4; i++) {
      layout = append(layout, i, i);
      int expired = layout.spansBeyond(retention);
      if (expired > 0) {
        layout = layout.truncateFromStart(layout.index().point(expired).offset());
      }
      most = Math.max(most, layout.endPosition() - layout.firstPosition());
    }

    long more = most - retention;
    assertThat(more)
        .as(more / MIB + " MiB more")
        .isLessThanOrEqualTo(Math.min(retention / 100, 2 * LogLayout.MAX_SPAN_BYTES));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 50, 500})
  @Tag("long")
  void records_are_deleted_soon_after_they_expire_at_any_write_rate(int batchesPerHour) {
    double msPerBatch = 3_600_000.0 / batchesPerHour;
    LogState log = LogState.EMPTY;
    double oldest = 0;
    for (long i = 0; i * msPerBatch < 21 * DAY; i++) {
      long now = (long) (i * msPerBatch);
      log = state(log.startOffset(), i + 1, append(log.layout(), i, now));
      long next = log.startAfterRetention(-1, now - 7 * DAY, i + 1);
      if (next > log.startOffset()) {
        log = state(next, i + 1, log.layout().truncateFromStart(next));
      }
      oldest = Math.max(oldest, now - log.startOffset() * msPerBatch);
    }

    assertThat(oldest).as("records of " + oldest / DAY + " days").isLessThan(7.2 * DAY);
  }

  /** Counts what a read goes through. */
  private static final class Journal implements JournalEntrySource {
    private int visited;

    @Override
    public long findEventNear(String persistenceId, OffsetSearch search) {
      long event = search.fromSequenceNr();
      while (search.canStartAt(event + 1, event, false)) {
        event++;
      }
      return event;
    }

    @Override
    public void read(String persistenceId, long fromSequenceNr, Visitor visitor) {
      for (long next = fromSequenceNr; ; next++) {
        visited++;
        LogEvent event = new BatchesAppended(records(1).at(next - 1).inEpoch(1), next);
        ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
        LogEventCodec.encode(event, bytes);
        if (!visitor.visit(next, bytes.flip())) {
          return;
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {8, 100, 10_240})
  @Tag("long")
  void a_read_begins_near_the_requested_offset(long gib) throws IOException {
    LogLayout layout = grown(gib * GIB);
    long end = gib * GIB / BATCH;
    LogState log = state(0, end, layout);
    Journal journal = new Journal();

    for (long offset = 0; offset < end; offset += 1 + end / 500) {
      journal.visited = 0;
      ByteBuffer found = new BatchReader(journal, "log").read(log, offset, end, 1);

      assertEquals(offset, RecordBatches.parse(found).get(0).baseOffset());
      assertThat(journal.visited).as(journal.visited + " events read").isLessThanOrEqualTo(10);
    }
  }

  @Test
  void a_small_read_scans_at_most_five_events_even_if_its_index_interval_has_many()
      throws IOException {
    LogLayout layout = LogLayout.EMPTY;
    int end = 5_000;
    for (int i = 0; i < end; i++) {
      layout = layout.append(i, i + 1, 1_000, new MaxTimestamp(0, 0));
    }

    for (long offset = 0; offset < end; offset += 97) {
      Journal journal = new Journal();
      ByteBuffer found =
          new BatchReader(journal, "log").read(state(0, end, layout), offset, end, 1);

      assertEquals(offset, RecordBatches.parse(found).get(0).baseOffset());
      assertThat(journal.visited).as(journal.visited + " events read").isLessThanOrEqualTo(5);
    }
  }

  @Test
  @Tag("long")
  void a_timestamp_lookup_in_a_10_tib_log_starts_at_most_one_index_interval_early() {
    LogLayout layout = grown(10_240 * GIB);
    long end = 10_240 * GIB / BATCH;

    for (long time = 0; time < end; time += 1_001) {
      long early = time - layout.offsetForTimestamp(time);

      assertThat(early).as(early + " events early").isGreaterThanOrEqualTo(0);
      assertThat(early * BATCH)
          .as(early + " events early")
          .isLessThanOrEqualTo(LogLayout.MAX_SPAN_BYTES);
    }
    assertEquals(Long.MAX_VALUE, layout.offsetForTimestamp(end));
  }

  @ParameterizedTest
  @ValueSource(longs = {8, 100, 10_240})
  @Tag("long")
  void snapshots_take_at_most_one_percent_of_the_log_bytes_they_cover(long gib) {
    LogState log = state(0, gib * GIB / BATCH, grown(gib * GIB));
    long interval = Math.max(PartitionLog.SNAPSHOT_INTERVAL_BYTES, log.minBytesBetweenSnapshots());

    assertThat((long) LogStateCodec.sizeOf(log))
        .as("for " + interval)
        .isLessThanOrEqualTo(interval / 100 + 1_000);
  }

  /** Thinning an index can leave such an interval. */
  @Test
  void a_40_gib_index_interval_is_read_without_a_long_scan_and_is_deleted_by_retention()
      throws IOException {
    long huge = 40 * GIB / BATCH;
    LogLayout layout =
        new LogLayout(OffsetIndex.EMPTY, TruncationHistory.NONE, 0, MaxTimestamp.NONE);
    layout = layout.append(0, 1, BATCH, new MaxTimestamp(0, 0));
    layout = new LogLayout(layout.index(), TruncationHistory.NONE, 40 * GIB, layout.maxTimestamp());
    for (long i = huge; i < 2 * huge; i++) {
      layout = append(layout, i, i);
    }
    LogState log = state(0, 2 * huge, layout);
    Journal journal = new Journal();

    new BatchReader(journal, "log").read(log, huge - 100, huge, 1);

    assertThat(journal.visited).as(journal.visited + " events read").isLessThanOrEqualTo(20);
    assertEquals(huge, log.startAfterRetention(40 * GIB, Long.MIN_VALUE, 2 * huge));
  }
}
