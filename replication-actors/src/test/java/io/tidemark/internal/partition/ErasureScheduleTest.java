package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The retention check interval is one second, and each batch has two records. */
class ErasureScheduleTest {
  private final LogWriter writer = new LogWriter(LogState.EMPTY);
  private final List<String> erasures = new ArrayList<>();
  private ErasureSchedule schedule = new ErasureSchedule(writer, 1_000, 0);
  private long second;
  private boolean isDiskFull;

  private void write(LogEvent event) {
    ReplicaStep step = new ReplicaStep(SECONDS.toNanos(second));
    LogState before = writer.log();
    writer.write(event, step);
    writer.completeWrite(before.apply(event), step);
    schedule.handlePersisted(before);
    advance();
  }

  private void append(long baseOffset, int bytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, bytes);
    builder.append(0, null, ByteBuffer.allocate(bytes), List.of());
    builder.append(0, null, ByteBuffer.allocate(1), List.of());
    write(new LogEvent.BatchesAppended(builder.build(baseOffset, 0), 0));
  }

  private void advance() {
    ReplicaStep step = new ReplicaStep(SECONDS.toNanos(second));
    schedule.advance(step);
    for (ReplicaEffect effect : List.copyOf(step.effects())) {
      if (effect instanceof ReplicaEffect.EraseDeletedRecords erase) {
        erasures.add("below %s at %s s".formatted(erase.belowOffset(), second));
        schedule.handleResult(isDiskFull ? "the disk is full" : null, step);
        schedule.advance(step);
      }
    }
  }

  private void waitSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      second++;
      advance();
    }
  }

  @Test
  void an_idle_log_is_erased_once_after_five_intervals() {
    append(0, 10);
    assertThat(schedule.nextDeadline()).isEqualTo(NEVER);
    write(new LogEvent.LogStartAdvanced(1));
    assertThat(schedule.nextDeadline()).isEqualTo(SECONDS.toNanos(5));

    waitSeconds(100);

    assertThat(erasures).containsExactly("below 1 at 5 s");
  }

  @Test
  void a_large_log_that_deletes_at_every_check_is_erased_only_every_sixty_intervals() {
    for (int i = 0; i < 62; i++) {
      append(2L * i, 1 << 20);
    }

    for (int offset = 1; offset <= 61; offset++) {
      write(new LogEvent.LogStartAdvanced(offset));
      waitSeconds(1);
    }

    assertThat(erasures).containsExactly("below 60 at 60 s");
  }

  @Test
  void a_restarted_replica_erases_after_one_interval() {
    append(0, 10);
    write(new LogEvent.LogStartAdvanced(2));

    schedule = new ErasureSchedule(writer, 1_000, 0);
    waitSeconds(10);

    assertThat(erasures).containsExactly("below 2 at 1 s");
  }

  @Test
  void a_failed_erasure_is_repeated() {
    append(0, 10);
    write(new LogEvent.LogStartAdvanced(2));
    isDiskFull = true;
    waitSeconds(5);

    isDiskFull = false;
    waitSeconds(20);

    assertThat(erasures).containsExactly("below 2 at 5 s", "below 2 at 10 s");
  }

  @Test
  void an_erasure_waits_for_the_end_of_a_compaction_pass() {
    append(0, 10);
    write(new LogEvent.CompactionStarted(false));
    write(new LogEvent.LogStartAdvanced(2));
    waitSeconds(20);

    write(new LogEvent.CompactionStopped());

    assertThat(erasures).containsExactly("below 2 at 20 s");
  }

  @Test
  void a_follower_erases_again_after_fetching_a_batch_that_begins_below_the_log_start() {
    write(new LogEvent.LogRestarted(11));
    waitSeconds(10);

    append(10, 10);
    waitSeconds(10);

    assertThat(erasures).containsExactly("below 11 at 5 s", "below 11 at 15 s");
  }
}
