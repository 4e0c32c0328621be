package io.tidemark.bench.accounts;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class DuplicateEntityDetectorTest {
  private final DuplicateEntityDetector incarnations = new DuplicateEntityDetector();

  @Test
  void a_late_reply_for_work_done_before_the_new_entity_instance_started_is_not_an_overlap() {
    assertFalse(incarnations.overlaps(10, 11));
    assertFalse(incarnations.overlaps(20, 21));
    assertFalse(incarnations.overlaps(10, 19));
  }

  @Test
  void overlapping_entity_instances_are_detected_when_the_old_instances_reply_arrives_last() {
    incarnations.overlaps(20, 21);

    assertTrue(incarnations.overlaps(10, 22));
  }

  @Test
  void overlapping_entity_instances_are_detected_when_the_old_instances_reply_arrives_first() {
    incarnations.overlaps(10, 22);

    assertTrue(incarnations.overlaps(20, 21));
  }
}
