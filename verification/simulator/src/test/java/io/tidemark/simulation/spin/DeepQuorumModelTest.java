package io.tidemark.simulation.spin;

import static io.tidemark.simulation.spin.QuorumBounds.elections;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Searches {@code quorum.pml} within wider bounds than {@link QuorumModelTest}. These searches run
 * none of the product's code, so CI need not repeat them after each change to the core.
 */
@Tag("long")
@Tag("deep-model")
class DeepQuorumModelTest {
  static List<QuorumBounds> searches() {
    return List.of(
        elections(4).withFailures(),
        elections(3).withFailures().withPreVotes(),
        elections(2).withAppends(1).withLateMessages(1).withFailures(),
        elections(2).withLateMessages(2),
        elections(3).withVoterChanges(2).withLostDisks(1),
        elections(2).withVoterChanges(2).withLostDisks(1).withLateMessages(1),
        elections(3).withMembers(4).withVoterChanges(2));
  }

  @ParameterizedTest
  @MethodSource("searches")
  void the_invariants_hold_in_every_state(QuorumBounds bounds, @TempDir Path directory)
      throws Exception {
    new ModelChecks(Model.QUORUM, directory).assertInvariantsHold(bounds);
  }
}
