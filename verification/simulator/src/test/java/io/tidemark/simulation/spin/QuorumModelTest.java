package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.QuorumBounds.elections;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks {@code quorum.pml}, the model of the controller quorum's elections, log and voters. {@link
 * DeepQuorumModelTest} has the searches that take longer.
 */
@Tag("long")
@Tag("models")
class QuorumModelTest {
  @TempDir Path directory;
  private ModelChecks checks;

  @BeforeEach
  void createChecks() {
    checks = new ModelChecks(Model.QUORUM, directory);
  }

  static List<QuorumBounds> searches() {
    return List.of(
        elections(4).withAppends(1),
        elections(3).withAppends(1).withFailures(),
        elections(3).withLateMessages(1),
        elections(2).withLateMessages(1).withFailures().withPreVotes(),
        elections(2).withVoterChanges(2).withLostDisks(1).withFailures(),
        elections(2).withMembers(4).withVoterChanges(2));
  }

  @ParameterizedTest
  @MethodSource("searches")
  void the_invariants_hold_in_every_state(QuorumBounds bounds) throws Exception {
    checks.assertInvariantsHold(bounds);
  }

  @ParameterizedTest
  @EnumSource
  void a_planted_bug_yields_a_counterexample_that_the_implementation_does_not_reproduce(
      QuorumBug planted) throws Exception {
    checks.assertFoundAndNotReproduced(planted.bug());
  }

  @Test
  void the_implementation_matches_the_model_on_random_traces_that_cover_every_action()
      throws Exception {
    checks.assertCoresMatchRandomWalks(
        /* defaultWalks= */ 100,
        random ->
            elections(50)
                .withMembers(random.nextInt(3, 5))
                .withAppends(20)
                .withVoterChanges(random.nextInt(8))
                .withLostDisks(random.nextInt(2))
                .withLateMessages(3)
                .withFailures()
                .withPreVotes());
  }
}
