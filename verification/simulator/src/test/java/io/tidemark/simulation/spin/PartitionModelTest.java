package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.simulation.spin.Bounds.Disks;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that the model of the partition protocol is safe, that it can find bugs, and that the real
 * cores behave as the model does. Set {@code tidemark.model.seed} to repeat the random walks of an
 * earlier run, and {@code tidemark.model.walks} to take more of them.
 */
@Tag("long")
class PartitionModelTest {
  private static final int WALK_STEPS = 200;
  private static final int WALK_RECORDS = 30;

  /** Further walks are taken only while a rare action has not occurred. */
  private static final int MAX_EXTRA_WALKS = 200;

  @TempDir Path directory;

  @BeforeEach
  void requireSpin() {
    assumeTrue(Spin.isInstalled(), "the model needs the programs spin and gcc on the PATH");
  }

  @Tag("share-model")
  @ParameterizedTest(name = "{0} records, {1} faults, {2}")
  @CsvSource({"2, 2, REPORTED_LOSS", "2, 2, SILENT_LOSS", "1, 3, SILENT_LOSS"})
  void the_invariants_hold_in_every_state(int records, int faults, Disks disks) throws Exception {
    Spin spin = new Spin(directory, Spin.readModel(), new Bounds(records, faults, disks));

    assertThat(spin.search()).isEmpty();
  }

  @Test
  void model_checking_fails_if_it_reaches_the_search_depth_limit() throws Exception {
    Bounds bounds = new Bounds(/* records= */ 1, /* faults= */ 1, Disks.INTACT);
    Spin spin = new Spin(directory, Spin.readModel(), bounds);

    assertThatThrownBy(() -> spin.searchToDepth(5))
        .hasMessageContaining("max search depth too small");
  }

  @Tag("share-model")
  @ParameterizedTest
  @EnumSource
  void
      a_bug_injected_into_the_model_yields_a_counterexample_that_the_implementation_does_not_reproduce(
          PlantedBug bug) throws Exception {
    Spin spin = new Spin(directory, bug.plantIn(Spin.readModel()), bug.bounds());

    Optional<Spin.Counterexample> violation = spin.search();
    assertThat(violation).as("a violation caused by %s", bug).isPresent();
    Optional<TraceReplay.Difference> difference =
        TraceReplay.firstDifference(violation.get().trace());

    assertThat(difference)
        .as("a step in which the cores avoid this: %s", violation.get())
        .isPresent();
    assertThat(difference.get().lastStep().action())
        .as("the last action of %s", difference.get())
        .isEqualTo(bug.faultyAction());
  }

  @Test
  void the_implementation_matches_the_model_on_random_traces_that_cover_every_action()
      throws Exception {
    long seed = Long.getLong("tidemark.model.seed", new Random().nextLong());
    int minWalks = Integer.getInteger("tidemark.model.walks", 30);
    System.out.println("Repeat these walks with -Dtidemark.model.seed=" + seed);
    Random random = new Random(seed);
    Map<Step.Action, Integer> counts = new EnumMap<>(Step.Action.class);

    for (int walks = 1; walks <= minWalks + MAX_EXTRA_WALKS; walks++) {
      Disks disks = random.nextBoolean() ? Disks.REPORTED_LOSS : Disks.SILENT_LOSS;
      Bounds bounds = new Bounds(WALK_RECORDS, /* faults= */ WALK_STEPS, disks);
      Spin spin = new Spin(directory, Spin.readModel(), bounds);
      List<Step> walk = spin.randomWalk(random.nextInt(1, Integer.MAX_VALUE), WALK_STEPS);
      assertThat(TraceReplay.firstDifference(walk)).as("seed %s", seed).isEmpty();
      walk.forEach(step -> counts.merge(step.action(), 1, Integer::sum));
      if (walks >= minWalks && counts.size() == Step.Action.values().length) {
        break;
      }
    }

    System.out.println("Replayed actions: " + counts);
    assertThat(counts.keySet())
        .map(Step.Action::name)
        .containsExactlyInAnyOrderElementsOf(actionsOfModel());
  }

  private static List<String> actionsOfModel() {
    return Pattern.compile("ACTION\\(\"(\\w+)\"")
        .matcher(Spin.readModel())
        .results()
        .map(action -> action.group(1))
        .toList();
  }
}
