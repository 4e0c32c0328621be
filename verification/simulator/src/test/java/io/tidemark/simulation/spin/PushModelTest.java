package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.ModelChecks.WALK_RECORDS;
import static io.tidemark.simulation.spin.ModelChecks.WALK_STEPS;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks {@code push.pml}, the model of pushed records and of late, lost and reordered messages.
 */
@Tag("long")
@Tag("models")
class PushModelTest {
  @TempDir Path directory;
  private ModelChecks checks;

  @BeforeEach
  void createChecks() {
    checks = new ModelChecks(Model.PUSH, directory);
  }

  @Test
  void the_invariants_hold_in_every_state() throws Exception {
    checks.assertInvariantsHold(new Bounds(/* records= */ 3, /* faults= */ 2));
  }

  @ParameterizedTest
  @EnumSource
  void
      a_bug_injected_into_the_model_yields_a_counterexample_that_the_implementation_does_not_reproduce(
          PushBug planted) throws Exception {
    checks.assertFoundAndNotReproduced(planted.bug());
  }

  @Test
  void the_implementation_matches_the_model_on_random_traces_that_cover_every_action()
      throws Exception {
    checks.assertCoresMatchRandomWalks(
        /* defaultWalks= */ 30, random -> new Bounds(WALK_RECORDS, /* faults= */ WALK_STEPS));
  }
}
