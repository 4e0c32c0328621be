package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Checks that a model is safe, that it can find bugs, and that the real cores behave as the model
 * does. Set {@code tidemark.model.seed} to repeat the random walks of an earlier run, and {@code
 * tidemark.model.walks} to take more of them.
 */
final class ModelChecks {
  static final int WALK_STEPS = 200;
  static final int WALK_RECORDS = 30;

  /** Further walks are taken only while a rare action has not occurred. */
  private static final int MAX_EXTRA_WALKS = 200;

  private final Model model;
  private final Path directory;

  /** Creates the checks of one model, or skips the calling test if Spin is not installed. */
  ModelChecks(Model model, Path directory) {
    assumeTrue(Spin.isInstalled(), "the model needs the programs spin and gcc on the PATH");
    this.model = model;
    this.directory = directory;
  }

  void assertInvariantsHold(ModelParameters bounds) throws IOException, InterruptedException {
    assertThat(new Spin(directory, model.text(), bounds).search()).isEmpty();
  }

  /**
   * Requires a counterexample for the bug, from which the real cores differ in the bug's action.
   */
  void assertFoundAndNotReproduced(PlantedBug bug) throws IOException, InterruptedException {
    Spin spin = new Spin(directory, bug.plantIn(model.text()), bug.bounds());

    Optional<Spin.Counterexample> violation = spin.search();
    assertThat(violation).as("a violation caused by %s", bug).isPresent();
    System.out.printf(
        "Found the planted bug through the invariant %s%n", violation.get().invariant());
    Optional<TraceReplay.Difference> difference =
        TraceReplay.firstDifference(model, bug.bounds(), violation.get().trace());

    assertThat(difference)
        .as("a step in which the cores avoid this: %s", violation.get())
        .isPresent();
    assertThat(difference.get().lastStep().action())
        .as("the last action of %s", difference.get())
        .isEqualTo(bug.faultyAction());
  }

  /** Replays random walks on the real cores, until the walks have covered every action. */
  void assertCoresMatchRandomWalks(int defaultWalks, Function<Random, ModelParameters> boundsOfWalk)
      throws IOException, InterruptedException {
    long seed = Seeds.fromProperty("tidemark.model.seed");
    int minWalks = Integer.getInteger("tidemark.model.walks", defaultWalks);
    System.out.println("Repeat these walks with -Dtidemark.model.seed=" + seed);
    Random random = new Random(seed);
    List<String> actions = model.actions();
    Map<String, Integer> counts = new TreeMap<>();

    for (int walks = 1; walks <= minWalks + MAX_EXTRA_WALKS; walks++) {
      ModelParameters bounds = boundsOfWalk.apply(random);
      Spin spin = new Spin(directory, model.text(), bounds);
      List<Step> walk = spin.randomWalk(random.nextInt(1, Integer.MAX_VALUE), WALK_STEPS);
      assertThat(TraceReplay.firstDifference(model, bounds, walk)).as("seed %s", seed).isEmpty();
      walk.forEach(step -> counts.merge(step.action(), 1, Integer::sum));
      if (walks >= minWalks && counts.size() == actions.size()) {
        break;
      }
    }

    System.out.println("Replayed actions: " + counts);
    assertThat(counts.keySet()).containsExactlyInAnyOrderElementsOf(actions);
  }
}
