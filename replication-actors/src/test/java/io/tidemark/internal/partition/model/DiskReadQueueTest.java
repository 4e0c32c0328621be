package io.tidemark.internal.partition.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class DiskReadQueueTest {
  private static final long SECOND = 1_000_000_000;

  private final DiskReadQueue<String> queue = new DiskReadQueue<>(1);
  private final DiskReadQueue.Job<String> running = queue.add(read("a", 10), "first", 0).started();

  private static DiskRead read(Object key, long limit) {
    return new DiskRead(List.of(key), limit, 4_000);
  }

  @Test
  void a_retry_joins_the_running_read_even_if_the_log_has_grown() {
    queue.add(read("a", 20), "retry", SECOND);

    var completion = queue.finish(running, 60 * SECOND);

    assertThat(completion.served()).containsExactly("first", "retry");
    assertThat(completion.started()).isNull();
    assertThat(queue.add(read("a", 20), "later", 61 * SECOND).started()).isNotNull();
  }

  @Test
  void a_request_does_not_join_a_running_read_that_has_a_higher_offset_limit() {
    queue.add(read("a", 5), "consumer", 0);
    queue.add(read("a", 6), "retry", 0);

    var completion = queue.finish(running, 0);

    assertThat(completion.served()).containsExactly("first");
    assertThat(queue.finish(completion.started(), 0).served()).containsExactly("consumer", "retry");
  }

  @Test
  void an_expired_read_is_dropped_while_a_retried_read_keeps_its_place_in_the_queue() {
    queue.add(read("b", 10), "abandoned", 0);
    queue.add(read("c", 10), "patient", 0);
    queue.add(read("d", 10), "newer", 2 * SECOND);
    queue.add(read("c", 10), "retry", 3 * SECOND);

    var completion = queue.finish(running, 5 * SECOND);

    assertThat(completion.dropped()).containsExactly("abandoned");
    assertThat(completion.started().first()).isEqualTo("patient");
  }

  @Test
  void the_requests_for_one_read_and_for_all_reads_are_bounded() {
    for (int i = 1; i < DiskReadQueue.MAX_REQUESTS_PER_READ; i++) {
      assertThat(queue.add(read("a", 10), "retry", 0).accepted()).isTrue();
    }
    assertThat(queue.add(read("a", 10), "retry", 0).accepted()).isFalse();
    for (int i = DiskReadQueue.MAX_REQUESTS_PER_READ; i < DiskReadQueue.MAX_REQUESTS; i++) {
      assertThat(queue.add(read(i, 10), "other", 0).accepted()).isTrue();
    }
    assertThat(queue.add(read("b", 10), "other", 0).accepted()).isFalse();

    queue.finish(running, 0);

    assertThat(queue.add(read("b", 10), "other", 0).accepted()).isTrue();
  }

  @Test
  void reads_before_and_after_a_compaction_are_not_shared() {
    var nothing = new ParsedBatches(ByteBuffer.allocate(0));
    LogState compacted =
        LogState.EMPTY
            .apply(new LogEvent.CompactionStarted(false))
            .apply(new LogEvent.BatchesCompacted(nothing, 0, CompactedRange.NONE));

    assertThat(keyIn(compacted)).isNotEqualTo(keyIn(LogState.EMPTY));
  }

  @Test
  void reads_before_and_after_a_truncation_are_not_shared() {
    var batch = new RecordBatchBuilder(Compression.NONE, 64);
    batch.append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, /* headers= */ List.of());
    LogState grown = LogState.EMPTY.apply(new LogEvent.BatchesAppended(batch.build(0, 1), 0));

    assertThat(keyIn(grown))
        .isEqualTo(keyIn(LogState.EMPTY))
        .isNotEqualTo(keyIn(grown.apply(new LogEvent.LogTruncated(0))));
  }

  private static Object keyIn(LogState log) {
    return DiskRead.of(
            new ReplicaEffect.SearchAndRespond(
                /* token= */ 0, /* notFound= */ null, /* timestamp= */ 0, log.endOffset(), log))
        .key();
  }
}
