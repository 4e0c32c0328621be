package io.tidemark.internal.log.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.LogStateCodec;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

/** The transactions of a log follow from its records alone. */
class LogTransactionsTest {
  private enum Kind {
    WRITE,
    COMMIT,
    ABORT
  }

  private static LogState append(LogState log, long producer, Kind kind, long highWatermark) {
    RecordBatchBuilder builder =
        new RecordBatchBuilder(Compression.NONE, 96).setProducer(producer, (short) 0, 0);
    builder.append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    RecordBatch batch =
        kind == Kind.WRITE
            ? RecordBatch.at(builder.buildTransactional(), 0)
            : new TransactionMarker(producer, (short) 0, kind == Kind.COMMIT, 1).toBatch(0);
    return log.apply(
        new BatchesAppended(
            ParsedBatches.assignOffsets(List.of(batch), log.endOffset(), 0), highWatermark));
  }

  private static LogState restored(LogState log) {
    ByteBuffer snapshot = ByteBuffer.allocate(LogStateCodec.sizeOf(log));
    LogStateCodec.encode(log, snapshot);
    return LogStateCodec.decode(snapshot.flip());
  }

  @Property(tries = 100)
  void truncating_a_log_restored_from_a_snapshot_gives_the_transaction_state_of_the_shorter_log(
      @ForAll @Size(max = 30) List<@IntRange(max = 8) Integer> steps) {
    List<LogState> logs = new ArrayList<>(List.of(LogState.EMPTY));
    steps.forEach(
        step -> logs.add(append(logs.get(logs.size() - 1), step / 3, Kind.values()[step % 3], 0)));
    LogState whole = restored(logs.get(steps.size()));

    for (int end = 0; end <= steps.size(); end++) {
      long from = end / 2;
      long until = end;
      assertEquals(
          logs.get(end).transactions(), whole.apply(new LogEvent.LogTruncated(end)).transactions());
      assertEquals(logs.get(end).lastStableOffset(end), whole.lastStableOffset(end));
      assertEquals(
          whole.transactions().aborted().entries().stream()
              .filter(it -> it.markerOffset() >= from && it.firstOffset() < until)
              .toList(),
          whole.transactions().aborted().overlapping(from, until));
    }
  }

  /** With {@code -Dtidemark.aborted=1000000} it prints the cost of a very large index. */
  @Test
  void a_large_aborted_transaction_index_survives_a_snapshot_round_trip() {
    int entries = Integer.getInteger("tidemark.aborted", 2_000);
    LogState log = LogState.EMPTY;
    for (int i = 0; i < entries; i++) {
      log = append(append(log, 1, Kind.WRITE, 2L * i), 1, Kind.ABORT, 2L * i);
    }

    long start = System.nanoTime();
    LogState restored = restored(log);
    System.out.printf(
        "%s entries: %s bytes, written and read in %s ms%n",
        entries, LogStateCodec.sizeOf(log), (System.nanoTime() - start) / 1_000_000);

    assertEquals(log.transactions(), restored.transactions());
    assertEquals(5, restored.transactions().aborted().overlapping(1_000, 1_010).size());
    assertEquals(1, restored.transactions().recent().size());
  }
}
