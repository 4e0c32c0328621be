package io.tidemark.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.partition.CompactedPartition;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * A segment's index keeps the rows of truncated batches. These tests offer every row to a search,
 * which must accept only the row that the log has at the offset.
 */
class IndexSearchTest {
  private final Map<Long, RecordBatch> rows = new TreeMap<>();
  private LogState log = LogState.EMPTY;

  private long append() {
    var batch = CompactedPartition.builder("key=value").build(log.endOffset(), 1);
    log = log.apply(new LogEvent.BatchesAppended(batch, 0));
    rows.put(log.sequenceNr(), RecordBatch.at(batch, 0));
    return log.sequenceNr();
  }

  private List<Long> rowsAcceptedBy(OffsetSearch search) {
    return rows.keySet().stream().filter(it -> search.matches(it, rows.get(it), false)).toList();
  }

  @Test
  void offset_search_skips_a_truncated_batch_and_matches_its_replacement() {
    append();
    append();

    log = log.apply(new LogEvent.LogTruncated(1));
    assertThat(rowsAcceptedBy(OffsetSearch.of(log, 1))).isEmpty();

    long replacement = append();
    append();
    assertThat(rowsAcceptedBy(OffsetSearch.of(log, 1))).containsExactly(replacement);
  }

  @Test
  void a_search_ignores_batches_that_were_written_after_it_began() {
    long original = append();
    OffsetSearch search = OffsetSearch.of(log, 0);

    log = log.apply(new LogEvent.LogTruncated(0));
    append();

    assertThat(rowsAcceptedBy(search)).containsExactly(original);
  }
}
