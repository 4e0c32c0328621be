package io.tidemark.internal.entityjournal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ObsoleteRevisionEstimatorTest {
  @Test
  void
      superseded_bytes_are_reported_once_the_compaction_limit_passes_them_even_if_the_limit_keeps_lagging() {
    ObsoleteRevisionEstimator old = new ObsoleteRevisionEstimator();

    old.add(5, 100);
    assertEquals(0, old.reportBytesBelow(5));
    old.add(6, 100);
    assertEquals(100, old.reportBytesBelow(6));
    old.add(7, 100);
    assertEquals(100, old.reportBytesBelow(6));
    assertEquals(300, old.reportBytesBelow(8));
  }
}
