package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.ModelChecks.WALK_RECORDS;
import static io.tidemark.simulation.spin.ModelChecks.WALK_STEPS;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.simulation.spin.Bounds.Disks;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks {@code partition.pml}, the model of commits, truncation, the ISR and elections. */
@Tag("long")
@Tag("models")
class PartitionModelTest {
  @TempDir Path directory;
  private ModelChecks checks;

  @BeforeEach
  void createChecks() {
    checks = new ModelChecks(Model.PARTITION, directory);
  }

  @ParameterizedTest(name = "{0} records, {1} faults, {2}")
  @CsvSource({"2, 2, REPORTED_LOSS", "2, 2, SILENT_LOSS", "1, 3, SILENT_LOSS"})
  void the_invariants_hold_in_every_state(int records, int faults, Disks disks) throws Exception {
    checks.assertInvariantsHold(new Bounds(records, faults, disks));
  }

  @Test
  void model_checking_fails_if_it_reaches_the_search_depth_limit() throws Exception {
    Bounds bounds = new Bounds(/* records= */ 1, /* faults= */ 1);
    Spin spin = new Spin(directory, Model.PARTITION.text(), bounds);

    assertThatThrownBy(() -> spin.searchToDepth(5))
        .hasMessageContaining("max search depth too small");
  }

  @ParameterizedTest
  @EnumSource
  void
      a_bug_injected_into_the_model_yields_a_counterexample_that_the_implementation_does_not_reproduce(
          PartitionBug planted) throws Exception {
    checks.assertFoundAndNotReproduced(planted.bug());
  }

  @Test
  void the_implementation_matches_the_model_on_random_traces_that_cover_every_action()
      throws Exception {
    checks.assertCoresMatchRandomWalks(
        /* defaultWalks= */ 30,
        random -> {
          Disks disks = random.nextBoolean() ? Disks.REPORTED_LOSS : Disks.SILENT_LOSS;
          return new Bounds(WALK_RECORDS, /* faults= */ WALK_STEPS, disks);
        });
  }
}
