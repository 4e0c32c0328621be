package io.tidemark.internal.replication;

import static io.tidemark.internal.partition.ScenarioBatches.joined;
import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the queue of log writes, their timing, and reading an append that is not durable yet. */
class LogWriterTest {
  private static final LogEvent CHECKPOINT = new LogEvent.HighWatermarkCheckpointed(0);
  private static final int BATCH_BYTES = batchAt(0).remaining();

  private final LogEvent fourBatches =
      new BatchesAppended(
          joined(batchAt(0), batchAt(1), batchAt(2), batchAt(3)), /* highWatermark= */ 0);
  private final LogWriter writer = new LogWriter(LogState.EMPTY);
  private long now = 1_000 * MS;

  @Test
  void a_read_of_the_append_in_flight_starts_at_the_offset_and_stops_at_the_size_limit() {
    write(fourBatches);

    assertThat(writer.readInFlight(/* fromOffset= */ 1, 2 * BATCH_BYTES))
        .isEqualTo(joined(batchAt(1), batchAt(2)));
  }

  @Test
  void a_read_of_the_append_in_flight_returns_the_first_batch_even_if_it_exceeds_the_size_limit() {
    write(fourBatches);

    assertThat(writer.readInFlight(/* fromOffset= */ 0, BATCH_BYTES - 1)).isEqualTo(batchAt(0));
  }

  @Test
  void a_single_slow_write_does_not_raise_the_usual_write_time() {
    for (long durationNanos : List.of(5 * MS, 900 * MS)) {
      write(CHECKPOINT);
      now += durationNanos;
      complete(CHECKPOINT);
    }

    assertThat(writer.lastWriteNanos()).isEqualTo(900 * MS);
    assertThat(writer.usualWriteNanos()).isEqualTo(5 * MS);
  }

  @Test
  void the_end_of_a_role_drops_a_queued_append_but_keeps_a_queued_compaction_event() {
    var compactionEvent = new LogEvent.CompactionStopped();
    write(CHECKPOINT);
    write(fourBatches);
    write(compactionEvent);

    writer.dropQueued();

    assertThat(complete(CHECKPOINT)).containsExactly(new ReplicaEffect.Persist(compactionEvent));
  }

  @Test
  void a_closed_writer_starts_no_queued_write() {
    write(CHECKPOINT);
    write(fourBatches);

    writer.close();

    assertThat(complete(CHECKPOINT)).isEmpty();
  }

  private void write(LogEvent event) {
    writer.write(event, new ReplicaStep(now));
  }

  private List<ReplicaEffect> complete(LogEvent event) {
    var step = new ReplicaStep(now);
    writer.completeWrite(writer.log().apply(event), step);
    return step.effects();
  }

  private static ByteBuffer batchAt(long offset) {
    return numberedBatch(/* epoch= */ 0, offset, /* count= */ 1);
  }
}
