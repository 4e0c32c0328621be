package io.tidemark.entities.internal.reader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TailReadPacerTest {
  private static final int RECORDS = 50_000;

  private final TailReadPacer pacer = new TailReadPacer();

  private long pausesAmongSingleRecords(int pages) {
    return IntStream.range(0, pages).filter(_ -> pacer.pausesAfter(1)).count();
  }

  @Test
  void events_that_wait_for_each_other_are_rarely_paused() {
    assertThat(pausesAmongSingleRecords(100)).isZero();
    assertThat(pausesAmongSingleRecords(10_000)).isLessThan(100);
  }

  @Test
  void the_pauses_end_soon_after_a_load_has_ended() {
    assertThat(IntStream.range(0, 10).mapToObj(_ -> pacer.pausesAfter(5))).containsOnly(true);

    assertThat(pausesAmongSingleRecords(200)).isLessThanOrEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(doubles = {4, 10, 100})
  void independent_writes_take_hardly_more_reads_than_with_a_pause_after_each_read(
      double recordsPerPause) {
    Random random = new Random(1);
    // A steady load goes unnoticed until the first pause.
    double maxReads = 128 + 1.05 * RECORDS / recordsPerPause;

    assertThat(readsFor(() -> random.nextExponential() / recordsPerPause)).isLessThan(maxReads);
    assertThat(readsFor(() -> 1 / recordsPerPause)).isLessThan(maxReads);
  }

  /** Counts the reads of records whose distances in time are given as fractions of a pause. */
  private double readsFor(DoubleSupplier distances) {
    double now = 0;
    double nextWrite = 0;
    int reads = 0;
    for (int left = RECORDS; left > 0; reads++) {
      now = Math.max(now, nextWrite);
      int records = 0;
      for (; nextWrite <= now; nextWrite += distances.getAsDouble()) {
        records++;
      }
      left -= records;
      now += pacer.pausesAfter(records) ? 1 : 0;
    }
    return reads;
  }
}
