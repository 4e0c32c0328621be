package io.tidemark.simulation.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.simulation.engine.ClusterInvariant;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Requires a deliberate bug for each of the simulator's invariants, because a checker that has
 * stopped working looks exactly like correct code. {@link ProtocolBugsTest} shows that the bugs are
 * really detected.
 */
class CheckerCoverageTest {
  private static final String GUIDE = "docs/internals/verification.md";

  private final List<SourceMutant> mutants = SourceMutant.readAll();

  CheckerCoverageTest() throws IOException {}

  private Optional<SourceMutant> firstBugOf(ClusterInvariant invariant) {
    return mutants.stream().filter(it -> invariant.name().equals(it.invariant())).findFirst();
  }

  @Test
  void each_invariant_of_the_simulator_is_violated_by_a_deliberate_bug() {
    assertThat(Stream.of(ClusterInvariant.values()).filter(it -> firstBugOf(it).isEmpty()))
        .as("invariants for which you must add an entry to %s; see %s", SourceMutant.FILE, GUIDE)
        .isEmpty();
  }

  @Test
  void the_table_of_checkers_in_the_guide_names_the_first_bug_of_each_invariant() {
    List<String> expected = Stream.of(ClusterInvariant.values()).map(this::rowOf).toList();

    List<String> actual =
        ProjectTree.read(GUIDE)
            .lines()
            .dropWhile(it -> !it.startsWith("| Invariant |"))
            .skip(2)
            .takeWhile(it -> it.startsWith("|"))
            .toList();

    assertThat(actual)
        .withFailMessage(
            "The table of checkers in %s is outdated. Replace its rows with these:%n%s",
            GUIDE, String.join("\n", expected))
        .isEqualTo(expected);
  }

  private String rowOf(ClusterInvariant invariant) {
    String bug = firstBugOf(invariant).map(SourceMutant::description).orElse("");
    return "| `%s` | %s |".formatted(invariant, bug);
  }
}
