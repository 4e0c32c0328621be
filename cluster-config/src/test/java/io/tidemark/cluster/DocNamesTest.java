package io.tidemark.cluster;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The documents name classes and methods of the code; a renamed one has to change there too. */
class DocNamesTest {
  /** In code quotes, or at the end of a diagram's step. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?:`|<br/>)([A-Z]\\w*[a-z]\\w*)(?:\\.(\\w+))?(?:[^`\n]*`|$)", Pattern.MULTILINE);

  @ParameterizedTest
  @CsvSource({
    "guarantees.md, 5",
    "internals/architecture.md, 75",
    "internals/audit.md, 200",
    "internals/reasons.md, 20",
    "internals/verification.md, 25"
  })
  void every_class_and_every_method_that_a_document_names_exists(String document, int least)
      throws IOException {
    Map<String, List<Path>> sources = files().stream().collect(groupingBy(DocNamesTest::nameOf));
    List<String> missing = new ArrayList<>();

    List<MatchResult> names = NAME.matcher(ProjectTree.read("docs/" + document)).results().toList();
    for (MatchResult name : names) {
      if (!anyHas(sources.getOrDefault(name.group(1) + ".java", List.of()), name.group(2))) {
        missing.add(name.group());
      }
    }

    assertThat(names.size()).as("only " + names.size() + " names").isGreaterThan(least);
    assertEquals(List.of(), missing);
  }

  /** Several modules may have a class of the same name. The method is null for only the class. */
  private static boolean anyHas(List<Path> classes, String method) throws IOException {
    for (Path source : classes) {
      if (method == null || Files.readString(source).contains(method + "(")) {
        return true;
      }
    }
    return false;
  }

  /** By file name; where several modules have one of the same name, any of them. */
  static Map<String, Path> sources() {
    return files().stream().collect(toMap(DocNamesTest::nameOf, file -> file, (one, two) -> one));
  }

  private static List<Path> files() {
    return ProjectTree.allFiles(".java");
  }

  private static String nameOf(Path file) {
    return file.getFileName().toString();
  }
}
