package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The two pages of the specification and the tests agree on which scenarios there are. */
class ProtocolScenariosTest {
  private static final Pattern IN_DOCUMENT = Pattern.compile("(?m)^- \\*\\*([stm]\\d\\d) ");
  private static final Pattern IN_TEST = Pattern.compile("\\bvoid\\s+([stm]\\d\\d)_\\w+\\(");

  @Test
  void every_scenario_has_a_test_and_every_numbered_test_has_a_scenario() throws IOException {
    SortedSet<String> scenarios = new TreeSet<>();
    numbers(IN_DOCUMENT, ProjectTree.path("docs/internals/protocol.md"), scenarios);
    numbers(IN_DOCUMENT, ProjectTree.path("docs/internals/services.md"), scenarios);

    SortedSet<String> tested = new TreeSet<>();
    for (Map.Entry<String, Path> source : DocNamesTest.sources().entrySet()) {
      if (source.getKey().endsWith("Test.java")) {
        numbers(IN_TEST, source.getValue(), tested);
      }
    }

    assertFalse(scenarios.isEmpty());
    assertEquals(scenarios, tested);
  }

  private static void numbers(Pattern pattern, Path file, SortedSet<String> found)
      throws IOException {
    pattern.matcher(Files.readString(file)).results().map(it -> it.group(1)).forEach(found::add);
  }
}
