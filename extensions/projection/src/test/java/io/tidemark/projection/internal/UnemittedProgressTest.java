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
  void a_passed_offset_is_saved_only_with_the_last_element_before_it() {
    progress.emitted(sequence(1));
    progress.emitted(sequence(2));

    assertFalse(progress.passed(sequence(3)));

    assertEquals(sequence(1), progress.processed(sequence(1)));
    assertEquals(sequence(3), progress.processed(sequence(2)));
  }

  @Test
  void one_save_covers_all_offsets_that_were_passed_while_it_waited() {
    assertTrue(progress.passed(sequence(1)));
    assertFalse(progress.passed(sequence(2)));

    assertEquals(Optional.of(sequence(2)), progress.takePassed());
    assertTrue(progress.passed(sequence(3)));
  }

  @Test
  void a_waiting_save_does_not_pass_an_element_that_was_emitted_in_the_meantime() {
    progress.passed(sequence(1));
    progress.emitted(sequence(2));
    progress.passed(sequence(3));

    assertEquals(Optional.empty(), progress.takePassed());
  }
}
