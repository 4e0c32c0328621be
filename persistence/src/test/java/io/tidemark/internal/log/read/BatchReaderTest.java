package io.tidemark.internal.log.read;

import static io.tidemark.internal.log.TestBatch.records;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogFixtures.InMemoryLog;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchReaderTest {
  private final InMemoryLog log = new InMemoryLog();

  private List<Integer> epochsFrom(long offset) {
    return RecordBatches.parse(log.read(offset, log.state().endOffset(), 1 << 20)).stream()
        .map(RecordBatch::leaderEpoch)
        .toList();
  }

  @Test
  void a_batch_that_spans_the_log_start_is_dropped_by_a_truncation_to_the_start() {
    log.add(new LogRestarted(5));
    log.add(new BatchesAppended(records(6).at(3).inEpoch(1), 5));
    log.add(new LogTruncated(5));
    log.add(new BatchesAppended(records(5).at(3).inEpoch(2), 5));

    assertEquals(List.of(2), epochsFrom(5));
    assertEquals(8, log.state().endOffset());
  }

  /** The reader's cached position must stay correct across truncations and appends. */
  @Test
  void the_next_read_continues_where_the_last_read_ended() throws IOException {
    for (int i = 0; i < 40; i++) {
      log.add(new BatchesAppended(records(2).at(2 * i).inEpoch(1), 0));
    }
    int ten = 10 * records(2).at(78).inEpoch(1).remaining();
    List<Long> visited = new ArrayList<>();
    BatchReader reader =
        new BatchReader(
            (id, from, visitor) ->
                log.read(
                    id,
                    from,
                    (sequenceNr, payload) -> {
                      visited.add(sequenceNr);
                      return visitor.visit(sequenceNr, payload);
                    }),
            "log");
    LogState before = log.state();

    assertEquals(20, end(reader.read(before, 0, 80, ten)));
    visited.clear();
    assertEquals(40, end(reader.read(before, 20, 80, ten)));
    assertEquals(11, visited.get(0));

    log.add(new LogTruncated(30));
    log.add(new BatchesAppended(records(15).at(30).inEpoch(2), 0));
    assertEquals(45, end(reader.read(log.state(), 40, 80, ten)));
    log.add(new BatchesAppended(records(15).at(45).inEpoch(2), 0));
    assertEquals(60, end(reader.read(log.state(), 45, 80, ten)));
    assertEquals(60, end(reader.read(before, 45, 60, 10 * ten)), "as it was then");
  }

  private static long end(ByteBuffer batches) {
    List<RecordBatch> found = RecordBatches.parse(batches);
    return found.get(found.size() - 1).nextOffset();
  }

  @Test
  void a_read_ends_before_records_that_were_deleted_concurrently() throws IOException {
    for (int i = 0; i < 10; i++) {
      log.add(new BatchesAppended(records(2).at(2 * i).inEpoch(1), 0));
    }
    JournalEntrySource losing =
        (id, from, visitor) ->
            log.read(
                id,
                from,
                (sequenceNr, payload) ->
                    4 <= sequenceNr && sequenceNr <= 7 || visitor.visit(sequenceNr, payload));

    ByteBuffer found = new BatchReader(losing, "log").read(log.state(), 2, 20, 1 << 20);

    assertEquals(6, end(found));
  }

  @Test
  void records_appended_after_the_state_was_captured_are_not_read() {
    log.add(new BatchesAppended(records(2).at(0).inEpoch(1), 0));
    LogState before = log.state();
    log.add(new BatchesAppended(records(2).at(2).inEpoch(1), 0));

    assertEquals(1, RecordBatches.parse(log.readAsOf(before, 0)).size());
  }
}
