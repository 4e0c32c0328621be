package io.tidemark.bench.accounts;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class DuplicateEntityDetectorTest {
  private final DuplicateEntityDetector incarnations = new DuplicateEntityDetector();

  @Test
  void a_late_answer_for_earlier_work_is_no_overlap() {
    assertFalse(incarnations.overlaps(10, 11));
    assertFalse(incarnations.overlaps(20, 21));
    assertFalse(incarnations.overlaps(10, 19));
  }

  @Test
  void work_after_a_successor_began_overlaps_when_its_answer_arrives_last() {
    incarnations.overlaps(20, 21);

    assertTrue(incarnations.overlaps(10, 22));
  }

  @Test
  void work_after_a_successor_began_overlaps_when_its_answer_arrives_first() {
    incarnations.overlaps(10, 22);

    assertTrue(incarnations.overlaps(20, 21));
  }
}
