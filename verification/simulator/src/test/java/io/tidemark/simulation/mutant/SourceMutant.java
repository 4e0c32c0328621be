package io.tidemark.simulation.mutant;

import static java.util.stream.Collectors.joining;

import io.tidemark.internal.invariant.Invariant;
import io.tidemark.simulation.engine.ClusterInvariant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One entry of {@code protocol-bugs.txt}: a change to a class, and what must detect that change.
 *
 * @param original matches the replaced code as group 1, however that code is formatted
 * @param invariant the name of the {@link Invariant} or {@link ClusterInvariant} that must be
 *     violated; null if any failure of the test counts
 */
record SourceMutant(
    String description,
    String mutatedClass,
    Pattern original,
    String replacement,
    Detector detector,
    String invariant) {
  static final String FILE = "protocol-bugs.txt";

  private static final Pattern ENTRY =
      Pattern.compile(
          "(?<description>.+)\n"
              + " +(?<class>\\w+): (?<before>.*)\\[\\[(?<original>.+) => ?(?<replacement>.*)]](?<after>.*)\n"
              + " +(?:(?<test>\\w+)#(?<prefix>\\w*)|simulate (?<profile>[a-z-]+) from seed (?<seed>\\d+)(?= violates))"
              + "(?: violates (?<invariant>\\w+))?");

  /** What must fail while the mutant is enabled. */
  sealed interface Detector {}

  /** One of the tests in a class whose names begin with the prefix. */
  record NamedTest(String testClass, String prefix) implements Detector {}

  /** A run of the simulator with the first seed, or with one of the seeds that follow it. */
  record RandomRuns(String profile, long firstSeed) implements Detector {}

  static List<SourceMutant> readAll() throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of(FILE)).stream()
            .filter(it -> !it.isBlank() && !it.startsWith("#"))
            .toList();
    List<SourceMutant> mutants = new ArrayList<>();
    for (int line = 0; line < lines.size(); line += 3) {
      mutants.add(parse(String.join("\n", lines.subList(line, Math.min(line + 3, lines.size())))));
    }
    return mutants;
  }

  private static SourceMutant parse(String text) {
    Matcher entry = ENTRY.matcher(text);
    if (!entry.matches()) {
      throw new IllegalArgumentException(FILE + " has a malformed entry:\n" + text);
    }
    String invariant = entry.group("invariant");
    if (invariant != null
        && !isOneOf(invariant, Invariant.values())
        && !isOneOf(invariant, ClusterInvariant.values())) {
      throw new IllegalArgumentException(FILE + " names an unknown invariant:\n" + text);
    }
    String original =
        "%s\\s*+(%s)\\s*+%s"
            .formatted(
                anyLayout(entry.group("before")),
                anyLayout(entry.group("original")),
                anyLayout(entry.group("after")));
    Detector detector =
        entry.group("test") != null
            ? new NamedTest(entry.group("test"), entry.group("prefix"))
            : new RandomRuns(entry.group("profile"), Long.parseLong(entry.group("seed")));
    return new SourceMutant(
        entry.group("description"),
        entry.group("class"),
        Pattern.compile(original),
        entry.group("replacement"),
        detector,
        invariant);
  }

  private static boolean isOneOf(String name, Enum<?>[] constants) {
    return Arrays.stream(constants).anyMatch(it -> it.name().equals(name));
  }

  private static String anyLayout(String code) {
    return code.chars()
        .filter(it -> it != ' ')
        .mapToObj(it -> Pattern.quote(Character.toString(it)))
        .collect(joining("\\s*+"));
  }

  /** Returns whether one of the simulator's checkers must detect this mutant. */
  boolean violatesClusterInvariant() {
    return isOneOf(invariant, ClusterInvariant.values());
  }

  /** Returns whether the text of a failure names the expected invariant, if there is one. */
  boolean isDetectedBy(String failure) {
    return invariant == null || Pattern.compile("\\b" + invariant + "\\b").matcher(failure).find();
  }

  MatchResult locateIn(String source) {
    List<MatchResult> matches = original.matcher(source).results().toList();
    if (matches.size() != 1) {
      throw new IllegalArgumentException(
          "The code of the mutant '%s' occurs %s times in %s instead of once. Update its entry in %s."
              .formatted(description, matches.size(), mutatedClass, FILE));
    }
    return matches.get(0);
  }
}
