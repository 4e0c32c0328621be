package io.tidemark.internal.protocol.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionLagTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    // situation, committed, log start, high watermark, lag, below the start, beyond the end
    "behind, 100, 0, 500, 400, false, false",
    "up to date, 500, 0, 500, 0, false, false",
    "at the log's start, 300, 300, 500, 200, false, false",
    "never committed, -1, 0, 2101, 2101, false, false",
    "never committed after retention, -1, 2000, 2101, 101, false, false",
    "emptied by retention, 100, 1000, 1000, 0, true, false",
    "overtaken by retention, 100, 300, 500, 200, true, false",
    "beyond the end, 5000, 50, 200, 150, false, true"
  })
  void the_lag_counts_only_offsets_that_are_in_the_log(
      String situation,
      long committed,
      long start,
      long end,
      long expected,
      boolean isBelow,
      boolean isBeyond) {
    PartitionLag lag = new PartitionLag(committed, start, end);

    assertEquals(expected, lag.lag(/* mayHaveRecords= */ true), situation);
    assertEquals(0, lag.lag(/* mayHaveRecords= */ false));
    assertEquals(isBelow, lag.isBelowStart());
    assertEquals(isBeyond, lag.isBeyondEnd());
  }

  @Test
  void a_log_whose_offsets_are_unknown_has_no_lag() {
    assertThrows(IllegalArgumentException.class, () -> new PartitionLag(100, -1, -1));
  }
}
