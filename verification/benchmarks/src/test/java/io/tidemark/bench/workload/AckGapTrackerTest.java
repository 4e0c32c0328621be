package io.tidemark.bench.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class AckGapTrackerTest {

  @Test
  void
      the_longest_gap_between_acknowledgements_includes_the_time_since_a_partitions_last_acknowledgement() {
    AckGapTracker gaps = new AckGapTracker(2, 100);

    gaps.acknowledged(0, 110);
    gaps.acknowledged(1, 130);
    gaps.acknowledged(0, 131);

    assertEquals(30, gaps.longest(131));
    assertEquals(1, gaps.open(131));
    assertEquals(70, gaps.longest(200));
    assertEquals(70, gaps.open(200));
  }

  @Test
  void a_reset_discards_finished_gaps_but_keeps_the_start_of_the_ongoing_gap() {
    AckGapTracker gaps = new AckGapTracker(1, 0);
    gaps.acknowledged(0, 500);

    gaps.begin();

    assertEquals(10, gaps.longest(510));
    gaps.acknowledged(0, 540);
    gaps.acknowledged(0, 545);
    assertEquals(40, gaps.longest(546));
  }

  @Test
  void an_acknowledged_record_that_is_not_read_back_counts_as_missing() {
    AckedRecordTracker tally = new AckedRecordTracker(2, 0);
    for (long number : new long[] {0, 1, 2, 5}) {
      tally.acknowledged(number, 10, 20);
    }
    BitSet seen = new BitSet();
    seen.set(1, 5);

    assertEquals(2, tally.missing(seen));
    assertEquals(4, tally.acknowledged());
    seen.set(0, 6);
    assertEquals(0, tally.missing(seen));
  }
}
