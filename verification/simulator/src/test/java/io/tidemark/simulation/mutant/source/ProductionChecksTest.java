package io.tidemark.simulation.mutant.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import io.tidemark.internal.invariant.InvariantError;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.mutant.Mutant;
import io.tidemark.simulation.plan.SimulationProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Requires the invariant checks in the production code to stop each deliberate bug in {@code
 * invariant-mutants.txt}. A failure that a test's assertion or one of the simulator's checkers
 * reports does not count.
 */
class ProductionChecksTest extends SourceMutantSuite {
  private static final int MAX_SEEDS = 100;

  /** One bug each in the commit rule, in the truncation and in the vote. */
  private static final List<String> SIMULATED =
      List.of(
          "The leader commits without waiting for its followers.",
          "A follower truncates its whole log.",
          "A vote is sent before it is durable.");

  /** Simulates a seed with the mutated classes, and describes the exception that a node threw. */
  public static final class Run implements LongFunction<String> {
    @Override
    public String apply(long seed) {
      var setup =
          new Simulation.Setup(
              seed,
              SimulationProfile.HOSTILE,
              Mutant.NONE,
              Simulation.FaultFilter.ALL,
              /* live= */ null);
      try {
        new Simulation(setup, new CoverageCounters()).run();
        return "no violation";
      } catch (InvariantViolation violation) {
        return violation.getCause() instanceof InvariantError error
            ? error.getMessage()
            : "found only by a checker";
      }
    }
  }

  ProductionChecksTest() throws IOException {
    super("invariant-mutants.txt");
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest>
      production_invariant_checks_detect_injected_commit_truncation_and_vote_bugs_in_a_simulation(
          @TempDir Path directory) throws IOException, ReflectiveOperationException {
    List<SourceMutant> chosen =
        mutants.stream().filter(it -> SIMULATED.contains(it.description())).toList();
    assertThat(chosen).hasSameSizeAs(SIMULATED);
    ClassLoader classes = new MutatedClasses(chosen, sources, directory);
    var run =
        (LongFunction<?>) classes.loadClass(Run.class.getName()).getConstructor().newInstance();
    return DynamicTest.stream(
        chosen.stream(),
        SourceMutant::description,
        mutant -> {
          MutatedClasses.enabled = chosen.indexOf(mutant);
          assertStoppedInSomeSeed(mutant, run);
        });
  }

  private static void assertStoppedInSomeSeed(SourceMutant mutant, LongFunction<?> run) {
    long first = Long.getLong("simulation.seed", ThreadLocalRandom.current().nextLong(1L << 40));
    for (long seed = first; seed < first + MAX_SEEDS; seed++) {
      String outcome = run.apply(seed).toString();
      System.out.printf("%s -Dsimulation.seed=%s: %s%n", mutant.description(), seed, outcome);
      if (outcome.startsWith(InvariantError.PREFIX + mutant.invariant())) {
        return;
      }
    }
    fail("No node reported %s in %s seeds".formatted(mutant.invariant(), MAX_SEEDS));
  }
}
