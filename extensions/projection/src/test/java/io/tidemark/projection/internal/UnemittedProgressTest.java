package io.tidemark.projection.internal;

import static akka.persistence.query.Offset.sequence;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class UnemittedProgressTest {
  private final UnemittedProgress progress = new UnemittedProgress();

  @Test
  void the_offset_of_a_skipped_record_is_saved_only_after_all_earlier_elements_are_processed() {
    progress.recordEmitted(sequence(1));
    progress.recordEmitted(sequence(2));

    assertFalse(progress.recordAdvanced(sequence(3)));

    assertEquals(sequence(1), progress.recordProcessed(sequence(1)));
    assertEquals(sequence(3), progress.recordProcessed(sequence(2)));
  }

  @Test
  void one_pending_save_covers_all_records_that_are_skipped_meanwhile() {
    assertTrue(progress.recordAdvanced(sequence(1)));
    assertFalse(progress.recordAdvanced(sequence(2)));

    assertEquals(Optional.of(sequence(2)), progress.takeOffsetToSave());
    assertTrue(progress.recordAdvanced(sequence(3)));
  }

  @Test
  void a_pending_save_does_not_advance_past_an_unprocessed_element_that_was_emitted_meanwhile() {
    progress.recordAdvanced(sequence(1));
    progress.recordEmitted(sequence(2));
    progress.recordAdvanced(sequence(3));

    assertEquals(Optional.empty(), progress.takeOffsetToSave());
  }
}
