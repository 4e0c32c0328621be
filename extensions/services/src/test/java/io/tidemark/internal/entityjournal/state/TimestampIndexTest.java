package io.tidemark.internal.entityjournal.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class TimestampIndexTest {
  private static final long END = 20_000_000;
  private static final long STEP = 100;

  @Test
  void a_large_log_has_few_blocks_and_a_search_begins_shortly_before_the_time() {
    TimestampIndex index = new TimestampIndex();
    for (long offset = 0; offset < END; offset += STEP) {
      index.add(offset, offset);
    }

    assertThat(index.blockCount()).isLessThan(1_000);
    new Random(1)
        .longs(1_000, 0, END / STEP)
        .map(it -> it * STEP)
        .forEach(
            time ->
                assertThat(index.nextRange(time, 0).start())
                    .isBetween(time - (END - time) / 32, time));
  }
}
