package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import org.junit.jupiter.api.Test;

/** Tests when a leader's disk begins to count as slow, and how consecutive slow writes add up. */
class SlowLeaderDiskTimingTest {
  private static final long MIN_DELAY = 200 * MS;
  private static final LogEvent CHECKPOINT = new LogEvent.HighWatermarkCheckpointed(0);
  private static final int APPEND_END = 1;

  private final LogEvent append =
      new BatchesAppended(
          numberedBatch(/* epoch= */ 0, /* baseOffset= */ 0, APPEND_END), /* highWatermark= */ 0);
  private final LogWriter writer = new LogWriter(LogState.EMPTY);
  private final SlowLeaderDiskDetector detector = new SlowLeaderDiskDetector(writer, MIN_DELAY);
  private long now = 1_000 * MS;

  @Test
  void behind_slow_followers_the_leader_may_take_twice_their_write_time_in_addition() {
    long followersNanos = 300 * MS;
    begin(append);
    now += followersNanos;

    assertThat(nanosUntilLagging()).isEqualTo(2 * followersNanos);
    assertThat(detector.nextDeadline()).isEqualTo(NEVER);
  }

  @Test
  void the_measurement_starts_again_if_the_follower_that_had_the_append_drops_out() {
    begin(append);
    detector.isLagging(APPEND_END, now);
    now += 10 * MS;

    detector.isLagging(/* followersEnd= */ 0, now);

    assertThat(detector.nextDeadline()).isEqualTo(NEVER);
    assertThat(nanosUntilLagging()).isEqualTo(MIN_DELAY);
  }

  @Test
  void a_write_without_records_is_not_compared_with_the_followers() {
    begin(CHECKPOINT);

    detector.isLagging(writer.log().endOffset(), now);

    assertThat(detector.nextDeadline()).isEqualTo(NEVER);
  }

  @Test
  void consecutive_slow_writes_add_up_without_the_idle_time_between_them() {
    long slowNanos = 2 * MIN_DELAY;
    write(CHECKPOINT, slowNanos);
    now += 5_000 * MS;
    write(CHECKPOINT, slowNanos);

    begin(append);

    assertThat(detector.slowSinceNanos()).isEqualTo(now - 2 * slowNanos);
  }

  @Test
  void a_write_within_the_minimum_delay_ends_a_series_of_slow_writes() {
    write(CHECKPOINT, 2 * MIN_DELAY);
    write(CHECKPOINT, MIN_DELAY);

    begin(append);

    assertThat(detector.slowSinceNanos()).isEqualTo(now);
  }

  private void begin(LogEvent event) {
    writer.write(event, new ReplicaStep(now));
  }

  private void write(LogEvent event, long durationNanos) {
    begin(event);
    now += durationNanos;
    detector.handlePersisted(writer.completeWrite(writer.log().apply(event), new ReplicaStep(now)));
  }

  /** Polls the detector at each of its deadlines, while the followers have the whole append. */
  private long nanosUntilLagging() {
    long start = now;
    while (!detector.isLagging(APPEND_END, now)) {
      assertThat(detector.nextDeadline()).isStrictlyBetween(now, start + 10 * MIN_DELAY);
      now = detector.nextDeadline();
    }
    return now - start;
  }
}
