package io.tidemark.simulation.mutant.source;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One entry of {@code source-mutants.txt}: a change to a class, and the test that must detect it.
 *
 * @param original matches the replaced code as group 1, however that code is formatted
 * @param testPrefix the beginning of the test method's name
 * @param invariant the production check that must fail; null if any failure of the test counts
 */
record SourceMutant(
    String description,
    String mutatedClass,
    Pattern original,
    String replacement,
    String testClass,
    String testPrefix,
    String invariant) {
  private static final Pattern ENTRY =
      Pattern.compile(
          "(.+)\n +(\\w+): (.*)\\[\\[(.+) => ?(.*)]](.*)\n +(\\w+)#(\\w*)(?: violates (\\w+))?");

  static List<SourceMutant> readAll(String file) throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of(file)).stream()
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
      throw new IllegalArgumentException("A source mutant has a malformed entry:\n" + text);
    }
    String original =
        "%s\\s*+(%s)\\s*+%s"
            .formatted(
                anyLayout(entry.group(3)), anyLayout(entry.group(4)), anyLayout(entry.group(6)));
    return new SourceMutant(
        entry.group(1),
        entry.group(2),
        Pattern.compile(original),
        entry.group(5),
        entry.group(7),
        entry.group(8),
        entry.group(9));
  }

  private static String anyLayout(String code) {
    return code.chars()
        .filter(it -> it != ' ')
        .mapToObj(it -> Pattern.quote(Character.toString(it)))
        .collect(joining("\\s*+"));
  }

  MatchResult locateIn(String source) {
    List<MatchResult> matches = original.matcher(source).results().toList();
    if (matches.size() != 1) {
      throw new IllegalArgumentException(
          "The code of the mutant '%s' occurs %s times in %s instead of once. Update its entry in source-mutants.txt or invariant-mutants.txt."
              .formatted(description, matches.size(), mutatedClass));
    }
    return matches.get(0);
  }
}
