package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the model checker Spin on one variant of a model, in a temporary directory. */
final class Spin {
  private static final String MODEL_FILE = "model.pml";
  private static final Pattern INCLUDE = Pattern.compile("#include \"(.+)\"");
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final int MAX_DEPTH = 10_000;
  private static final int MAX_MEMORY_MB = 5_500;
  private static final Pattern VIOLATION = Pattern.compile("assertion violated +(.*) \\(at depth");
  private static final Pattern STATES = Pattern.compile("(\\S+) states, stored");

  /** A violated invariant, and the steps that lead to it. */
  record Counterexample(String invariant, List<Step> trace) {
    @Override
    public String toString() {
      return "%s is violated after these steps:%n%s%n".formatted(invariant, Step.format(trace));
    }
  }

  private final Path directory;
  private final ModelParameters bounds;

  Spin(Path directory, String model, ModelParameters bounds) throws IOException {
    this.directory = directory;
    this.bounds = bounds;
    Files.writeString(directory.resolve(MODEL_FILE), model);
    for (String file : INCLUDE.matcher(model).results().map(it -> it.group(1)).toList()) {
      Files.writeString(directory.resolve(file), Model.readFile(file));
    }
  }

  /** Returns whether Spin is installed, and also the C compiler that it needs. */
  static boolean isInstalled() {
    return isOnPath("spin") && isOnPath("gcc");
  }

  private static boolean isOnPath(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(folder -> new File(folder, program).canExecute());
  }

  /**
   * Searches all states within the bounds, and returns the first violation of an invariant.
   *
   * @throws AssertionError if the search has found none, but has not visited all states
   */
  Optional<Counterexample> search() throws IOException, InterruptedException {
    return searchToDepth(MAX_DEPTH);
  }

  Optional<Counterexample> searchToDepth(int maxDepth) throws IOException, InterruptedException {
    // Spin generates the search as a C program. Optimizing it pays off only for a long search.
    runSpin("-a");
    String optimization = bounds.isLongSearch() ? "-O1" : "-O0";
    run(
        List.of(
            "gcc",
            optimization,
            "-w",
            "-DSAFETY",
            "-DNOREDUCE",
            "-DMEMLIM=" + MAX_MEMORY_MB,
            "-o",
            "pan",
            "pan.c"));
    long startNanos = System.nanoTime();
    // With -E, a state without an enabled action is no error, because the bounds cause such states.
    String report = run(List.of(directory.resolve("pan").toString(), "-E", "-n", "-m" + maxDepth));

    Matcher violation = VIOLATION.matcher(report);
    if (violation.find()) {
      return Optional.of(new Counterexample(violation.group(1), Step.parseTrace(trace("-t"))));
    }
    // The search also reports "errors: 0" when it has run out of memory or depth.
    assertThat(report)
        .as("the report of a complete search")
        .contains("Full statespace search", "errors: 0")
        .doesNotContain("Search not completed", "depth too small");
    String states = STATES.matcher(report).results().findFirst().orElseThrow().group(1);
    System.out.printf(
        "The invariants hold in all %s states within %s, searched in %s ms%n",
        states, bounds, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    return Optional.empty();
  }

  /** Takes random actions according to their weights, and checks the invariants on the way. */
  List<Step> randomWalk(int seed, int steps) throws IOException, InterruptedException {
    String output = trace("-n" + seed, "-DWALK_STEPS=" + steps);
    assertThat(output).doesNotContain("Error");
    List<Step> walk = Step.parseTrace(output);
    assertThat(walk).hasSize(steps);
    return walk;
  }

  private String trace(String... options) throws IOException, InterruptedException {
    // With -T and -B, Spin neither indents the lines nor prints all variables at the end.
    return runSpin(
        Stream.concat(Stream.of("-DTRACE=true", "-T", "-B"), Stream.of(options))
            .toArray(String[]::new));
  }

  private String runSpin(String... options) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("spin"));
    command.addAll(bounds.spinOptions());
    command.addAll(List.of(options));
    command.add(MODEL_FILE);
    return run(command);
  }

  private String run(List<String> command) throws IOException, InterruptedException {
    Path outputFile = directory.resolve("output.txt");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(outputFile.toFile())
            .start();
    try {
      boolean hasExited = process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      String output = Files.readString(outputFile);
      assertThat(hasExited).as("%s exits within %s:%n%s", command, TIMEOUT, output).isTrue();
      assertThat(process.exitValue()).as("the exit code of %s:%n%s", command, output).isZero();
      return output;
    } finally {
      process.destroyForcibly();
    }
  }
}
