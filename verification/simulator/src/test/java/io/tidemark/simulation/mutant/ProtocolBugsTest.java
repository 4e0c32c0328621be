package io.tidemark.simulation.mutant;

import static io.tidemark.simulation.mutant.ReflectiveRunner.findTests;
import static io.tidemark.simulation.mutant.ReflectiveRunner.runTest;
import static io.tidemark.simulation.mutant.ReflectiveRunner.simulate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.simulation.mutant.ReflectiveRunner.SimulatorOutput;
import io.tidemark.simulation.mutant.SourceMutant.Detector;
import io.tidemark.simulation.mutant.SourceMutant.NamedTest;
import io.tidemark.simulation.mutant.SourceMutant.RandomRuns;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Requires each deliberate bug in {@code protocol-bugs.txt} to be detected: the test or simulation
 * that its entry names must fail with the bug, and pass without it.
 *
 * <p>{@code -Dprotocol-bugs.only=REGEX} runs only the entries whose description contains a match,
 * and {@code -Dprotocol-bugs.seeds=N} changes how many seeds are tried for an entry.
 */
@TestInstance(Lifecycle.PER_CLASS)
class ProtocolBugsTest {
  private static final Pattern ONLY = Pattern.compile(System.getProperty("protocol-bugs.only", ""));
  private static final int MAX_SEEDS = Integer.getInteger("protocol-bugs.seeds", 500);

  @TempDir private static Path directory;

  private final JavaSources sources = new JavaSources();
  private final List<SourceMutant> all = SourceMutant.readAll();
  private final List<SourceMutant> mutants;
  private final Set<Method> passedWithoutMutant = new HashSet<>();

  /** All tests share these classes, because loading and warming up a copy takes many seconds. */
  private MutatedClasses compiled;

  ProtocolBugsTest() throws IOException {
    mutants = all.stream().filter(it -> ONLY.matcher(it.description()).find()).toList();
    assertThat(mutants).as("the entries whose description matches '%s'", ONLY).isNotEmpty();
  }

  private Path fileOf(SourceMutant mutant) {
    return sources.find(mutant.mutatedClass()).file();
  }

  private MutatedClasses classes() throws IOException {
    if (compiled == null) {
      compiled = new MutatedClasses(mutants, sources, directory);
    }
    return compiled;
  }

  @Test
  void each_bug_still_matches_the_source_code() {
    assertAll(all.stream().map(this::matchesSource));
  }

  private Executable matchesSource(SourceMutant mutant) {
    return () -> mutant.locateIn(Files.readString(fileOf(mutant)));
  }

  @TestFactory
  @Tag("long")
  @Tag("planted-bugs")
  Stream<DynamicTest> each_bug_that_names_a_test_makes_that_test_fail() throws IOException {
    List<SourceMutant> chosen = detectedBy(NamedTest.class);
    MutatedClasses classes = classes();
    return DynamicTest.stream(
        chosen.stream(), SourceMutant::description, mutant -> assertTestFails(mutant, classes));
  }

  @TestFactory
  @Tag("long")
  @Tag("planted-bugs")
  Stream<DynamicTest> each_bug_that_names_a_profile_violates_its_invariant_in_a_random_run()
      throws IOException {
    List<SourceMutant> chosen = detectedBy(RandomRuns.class);
    MutatedClasses classes = classes();
    return DynamicTest.stream(
        chosen.stream(), SourceMutant::description, mutant -> findViolation(mutant, classes));
  }

  @Test
  @Tag("long")
  @Tag("planted-bugs")
  void a_failed_run_exits_with_1_and_prints_commands_that_replay_and_shrink_it() throws Exception {
    SourceMutant mutant = all.get(0);
    assumeTrue(mutants.contains(mutant), "the first entry, which this test needs, is not selected");
    MutatedClasses classes = classes();

    SimulatorOutput found = findViolation(mutant, classes);
    SimulatorOutput replayed = runPrintedCommand("replay", found, mutant, classes);
    SimulatorOutput shrunk = runPrintedCommand("shrink", found, mutant, classes);
    SimulatorOutput shrunkReplayed = runPrintedCommand("replay", shrunk, mutant, classes);

    assertEquals(1, found.exitCode());
    assertEquals(found.violation(), replayed.violation());
    assertEquals(shrunk.violation(), shrunkReplayed.violation());
    Matcher faults = Pattern.compile("(\\d+) of (\\d+) faults are left").matcher(shrunk.text());
    assertThat(faults.find()).isTrue();
    assertThat(Integer.parseInt(faults.group(1))).isLessThan(Integer.parseInt(faults.group(2)));
  }

  private static SimulatorOutput runPrintedCommand(
      String label, SimulatorOutput output, SourceMutant mutant, MutatedClasses classes)
      throws Exception {
    String prefix = label + ": bin/tidemark simulate ";
    String arguments = output.line(prefix).substring(prefix.length());
    return classes.callWith(mutant, () -> simulate(classes, arguments));
  }

  private List<SourceMutant> detectedBy(Class<? extends Detector> kind) {
    return mutants.stream().filter(it -> kind.isInstance(it.detector())).toList();
  }

  private void assertTestFails(SourceMutant mutant, MutatedClasses classes) throws Exception {
    var named = (NamedTest) mutant.detector();
    Class<?> testClass = classes.loadClass(sources.find(named.testClass()).className());
    List<Method> tests = findTests(testClass, named.prefix());
    for (Method test : tests) {
      if (!passedWithoutMutant.contains(test)) {
        runTest(test).ifPresent(cause -> fail(test.getName() + " fails without a bug", cause));
        passedWithoutMutant.add(test);
      }
      Optional<Throwable> failure = classes.callWith(mutant, () -> runTest(test));
      if (failure.isPresent() && reportFailure(mutant, test.getName(), failure.get().toString())) {
        return;
      }
    }
    fail(
        "None of the %s tests matching %s#%s detects the bug '%s'"
            .formatted(tests.size(), named.testClass(), named.prefix(), mutant.description()));
  }

  /**
   * Simulates one seed after another until the entry's invariant is violated. The first seed alone
   * would not do, because almost any change to the protocol changes the run that a seed produces.
   */
  private static SimulatorOutput findViolation(SourceMutant mutant, MutatedClasses classes)
      throws Exception {
    var runs = (RandomRuns) mutant.detector();
    for (long seed = runs.firstSeed(); seed < runs.firstSeed() + MAX_SEEDS; seed++) {
      String arguments = "--seeds %s-%s --profile %s".formatted(seed, seed, runs.profile());
      SimulatorOutput output = classes.callWith(mutant, () -> simulate(classes, arguments));
      if (output.exitCode() != 0 && reportFailure(mutant, "seed " + seed, output.violation())) {
        SimulatorOutput control = simulate(classes, arguments);
        assertEquals(0, control.exitCode(), "The seed fails without a bug:\n" + control.text());
        return output;
      }
    }
    throw new AssertionError(
        "The bug '%s' does not violate %s in %s seeds of the profile %s"
            .formatted(mutant.description(), mutant.invariant(), MAX_SEEDS, runs.profile()));
  }

  /** Prints a failure, and returns whether it is the failure that the entry requires. */
  private static boolean reportFailure(SourceMutant mutant, String run, String failure) {
    boolean isDetected = mutant.isDetectedBy(failure);
    System.out.printf(
        "%s %s %s: %.250s%n",
        mutant.description(),
        isDetected ? "Detected by" : "Ignoring another failure of",
        run,
        failure.replaceAll("\\s+", " "));
    return isDetected;
  }
}
