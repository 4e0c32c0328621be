package io.tidemark.internal.entityjournal.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ObsoleteRevisionEstimatorTest {
  @Test
  void revisions_count_once_a_hold_has_passed_them_also_if_it_never_catches_up() {
    ObsoleteRevisionEstimator old = new ObsoleteRevisionEstimator();

    old.add(5, 100);
    assertEquals(0, old.releaseBelow(5));
    old.add(6, 100);
    assertEquals(100, old.releaseBelow(6));
    old.add(7, 100);
    assertEquals(100, old.releaseBelow(6));
    assertEquals(300, old.releaseBelow(8));
  }
}
