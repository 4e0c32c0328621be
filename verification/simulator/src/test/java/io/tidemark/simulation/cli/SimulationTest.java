package io.tidemark.simulation.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.JavaCommand;
import io.tidemark.simulation.NodeLifecycleFaults;
import io.tidemark.simulation.RollingUpgradeWorkload;
import io.tidemark.simulation.Simulation.FaultFilter;
import io.tidemark.simulation.cli.SimulatorOptions.Task;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.plan.SimulationProfile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs the simulator as part of the build. Correct code must violate no invariant, and a seed must
 * give the same run in another process. {@code ProtocolBugsTest} covers the runs that fail.
 */
@Tag("long")
class SimulationTest {
  private static final int HOSTILE_SEEDS = Integer.getInteger("simulation.seeds", 150);

  @Test
  void the_hostile_profile_violates_no_invariant_and_injects_every_kind_of_fault() {
    CoverageCounters coverage = new CoverageCounters();
    coverage.expect(ExpectedCoverage.of(SimulationProfile.HOSTILE));
    for (long seed = 1; seed <= HOSTILE_SEEDS; seed++) {
      assertNoViolation(run(seed, SimulationProfile.HOSTILE, coverage));
    }

    coverage
        .counts()
        .forEach(
            (name, count) ->
                assertTrue(count > 0 || !name.startsWith("fault-"), "never came: " + name));
  }

  @Test
  @Tag("simulation")
  void
      the_mixed_profile_violates_no_invariant_and_covers_restores_recoveries_and_permanent_faults() {
    assertNoViolationAndCovers(
        SimulationProfile.MIXED, ExpectedCoverage.of(SimulationProfile.MIXED));
  }

  @Test
  void adding_and_removing_nodes_violates_no_invariant() {
    assertNoViolationAndCovers(SimulationProfile.OPERATIONS, NodeLifecycleFaults.COVERAGE);
  }

  @Test
  void rolling_upgrades_between_two_feature_levels_violate_no_invariant() {
    assertNoViolationAndCovers(SimulationProfile.UPGRADES, RollingUpgradeWorkload.COVERAGE);
  }

  @Test
  @Tag("simulation")
  void the_lists_profile_violates_no_invariant_and_covers_failed_timers_discards_and_deletions() {
    assertNoViolationAndCovers(
        SimulationProfile.LISTS, ExpectedCoverage.of(SimulationProfile.LISTS));
  }

  private static void assertNoViolationAndCovers(SimulationProfile profile, List<String> counters) {
    CoverageCounters coverage = new CoverageCounters();
    coverage.expect(counters);
    for (long seed = 1;
        seed <= 15 || seed <= 500 && coverage.counts().values().stream().anyMatch(it -> it == 0);
        seed++) {
      assertNoViolation(run(seed, profile, coverage));
    }
    counters.forEach(
        it -> assertThat(coverage.counts().get(it)).as("never came: " + it).isGreaterThan(0));
  }

  @TestFactory
  Stream<DynamicTest> five_seeds_of_each_specialized_profile_violate_no_invariant() {
    return Stream.of(
            SimulationProfile.CALM,
            SimulationProfile.LOSSY,
            SimulationProfile.CRASHY,
            SimulationProfile.LEASES,
            SimulationProfile.LINKS,
            SimulationProfile.DISKS,
            SimulationProfile.TRANSACTIONS,
            SimulationProfile.MACHINES,
            SimulationProfile.RELEASES,
            SimulationProfile.LIST_RELEASES,
            SimulationProfile.JOURNAL,
            SimulationProfile.BACKUP,
            SimulationProfile.COMPACTION,
            SimulationProfile.ARCHIVE,
            SimulationProfile.ARCHIVED_TRANSACTIONS,
            SimulationProfile.COMPACTED_TRANSACTIONS)
        .map(
            profile ->
                DynamicTest.dynamicTest(
                    CoverageCounters.displayName(profile),
                    () -> {
                      for (long seed = 1; seed <= 5; seed++) {
                        assertNoViolation(run(seed, profile, new CoverageCounters()));
                      }
                    }));
  }

  @Test
  void another_process_gets_the_same_results_for_the_same_seeds()
      throws IOException, InterruptedException {
    Process other =
        JavaCommand.of(List.of("-Xmx1g"), SimulatorMain.class, "--seeds", "1-12", "--json").start();
    String theirs = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, other.waitFor(), theirs);

    String ours = output(0, "--seeds", "1-12", "--json");

    assertEquals(withoutTimes(ours), withoutTimes(theirs));
    assertTrue(ours.startsWith("{\"seeds\":12,\"steps\":"), ours);
    assertTrue(ours.contains("\"violations\":0"), ours);
  }

  private static String withoutTimes(String json) {
    return json.replaceAll("\"(seconds|seedsPerSecond)\":[0-9.]+", "");
  }

  @Test
  void the_largest_seeds_are_accepted() {
    String json = output(0, "--seeds", "9223372036854775807-9223372036854775808", "--json");

    assertTrue(json.startsWith("{\"seeds\":2,"), json);
  }

  @TestFactory
  Stream<DynamicTest> invalid_arguments_exit_with_2_and_print_one_line() {
    return Stream.of(
            "--seeds 5-1",
            "--seeds 1",
            "--seeds 1-9223372036854775809",
            "--seeds 1-2 --replay 3",
            "--seeds",
            "--profile mild",
            "--all-profiles 1 --profile calm",
            "--all-profiles 1 --seeds 1-2",
            "--faults 1",
            "--replay 1 --faults x",
            "--replay -1",
            "--shrink 1 --json",
            "seeds")
        .map(
            arguments ->
                DynamicTest.dynamicTest(
                    arguments,
                    () -> assertEquals(1, output(2, arguments.split(" ")).lines().count())));
  }

  private static SimulationResult run(
      long seed, SimulationProfile profile, CoverageCounters coverage) {
    var options =
        new SimulatorOptions(Task.RUN, seed, seed, profile, /* faults= */ null, /* json= */ false);
    return SimulationResult.of(seed, options, FaultFilter.ALL, null, coverage);
  }

  private static void assertNoViolation(SimulationResult outcome) {
    if (outcome.isViolation()) {
      throw new AssertionError(
          "seed %s, step %s, invariant %s: %s%n%s"
              .formatted(
                  outcome.seed(),
                  outcome.steps(),
                  outcome.violation().invariant(),
                  outcome.violation().detail(),
                  String.join(System.lineSeparator(), outcome.last())),
          outcome.violation());
    }
  }

  @Test
  void the_groups_subcommand_passes_correct_code_and_rejects_invalid_options() {
    String json = output(0, "groups", "--seeds", "1-20", "--json");

    assertTrue(json.startsWith("{\"seeds\":20,\"violations\":0,"), json);
    assertThat(output(2, "groups", "--replay", "1")).contains("--replay");
  }

  /** Runs the command, checks its exit code, and returns what it has printed to either stream. */
  private static String output(int exitCode, String... arguments) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    int actualExitCode = SimulatorMain.run(List.of(arguments), stream, stream);
    String text = bytes.toString(StandardCharsets.UTF_8);
    assertEquals(exitCode, actualExitCode, text);
    return text;
  }
}
