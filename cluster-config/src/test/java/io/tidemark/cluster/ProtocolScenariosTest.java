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

/**
 * Checks that each numbered scenario has both a description and a test. A scenario of replication
 * is described in a test's comment, and a scenario of the services on their page.
 */
class ProtocolScenariosTest {
  private static final Pattern IN_DOCUMENT = Pattern.compile("(?m)^- \\*\\*([tm]\\d\\d) ");
  private static final Pattern IN_COMMENT = Pattern.compile("\\* Scenario (s\\d\\d): ");
  private static final Pattern IN_TEST = Pattern.compile("\\bvoid\\s+([stm]\\d\\d)_\\w+\\(");

  @Test
  void every_scenario_has_a_test_and_every_numbered_test_has_a_scenario() throws IOException {
    SortedSet<String> scenarios = new TreeSet<>();
    numbers(IN_DOCUMENT, ProjectTree.path("docs/internals/modules.md"), scenarios);

    SortedSet<String> tested = new TreeSet<>();
    for (Map.Entry<String, Path> source : DocNamesTest.sources().entrySet()) {
      if (source.getKey().endsWith("Test.java")) {
        numbers(IN_COMMENT, source.getValue(), scenarios);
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
