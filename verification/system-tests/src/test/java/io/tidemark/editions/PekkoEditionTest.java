package io.tidemark.editions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tidemark for Apache Pekko is made from these sources by a program. */
@Tag("long")
@Tag("source-rules")
class PekkoEditionTest {
  private static final Path ROOT = ProjectTree.ROOT;
  private static final String VERSIONS = "distribution/pekko/versions/%s/pom.xml";

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(strings = {"pekko2", "pekko"})
  void the_generator_translates_the_whole_source_tree_without_errors(String edition)
      throws Exception {
    Path target = dir.resolve("pekko");

    Outcome outcome = translate(edition, ROOT, target);

    assertEquals(0, outcome.code(), outcome.output());
    String serializer = "foundation/client/src/main/java/io/tidemark/serialization/Serializer.java";
    List<String> lines = Files.readAllLines(ROOT.resolve(serializer));
    List<String> translated = Files.readAllLines(target.resolve(serializer));
    assertEquals(lines.size(), translated.size(), "lines in " + serializer);
    assertTrue(translated.contains("import org.apache.pekko.actor.typed.ActorSystem;"));

    String installing = Files.readString(target.resolve("docs/installing.md"));
    assertTrue(installing.contains("| Akka | 2.8.5 |"), "the table of tested versions is kept");
    assertTrue(installing.contains("val PekkoVersion"), "the rest of its page is translated");
    String reasons = "docs/internals/reasons.md";
    assertTrue(ProjectTree.read(reasons).contains("Business Source License"));
    assertFalse(Files.readString(target.resolve(reasons)).contains("Business Source License"));
  }

  /** Otherwise an update of the version would make each node warn that it is untested. */
  @ParameterizedTest
  @ValueSource(strings = {"pekko2", "pekko"})
  void the_version_that_an_edition_is_built_with_is_in_the_table_of_tested_versions(
      String edition) {
    String pom = ProjectTree.read(VERSIONS.formatted(edition));

    assertTrue(
        TestedVersion.all().stream()
            .filter(tested -> tested.edition().equals(edition))
            .anyMatch(tested -> pom.contains("<pekko.version>" + tested.version() + "<")));
  }

  @Test
  void an_untranslatable_text_is_reported_with_its_line_and_a_suggested_fix() throws Exception {
    Path source = dir.resolve("foundation/client/src/main/java/Client.java");
    Files.createDirectories(source.getParent());
    Files.createDirectories(dir.resolve("distribution/pekko/replace"));
    Files.createDirectories(dir.resolve("distribution/pekko/add"));
    Path versions = dir.resolve(VERSIONS.formatted("pekko"));
    Files.createDirectories(versions.getParent());
    Files.copy(ROOT.resolve(VERSIONS.formatted("pekko")), versions);
    Files.writeString(source, "class Client {\n  Object done = completedStage(null);\n}\n");
    Files.writeString(dir.resolve("README.md"), "# Client\n\nIt needs Akka 2.8.5.\n");
    Path target = dir.resolve("target/pekko");

    Outcome outcome = translate("pekko", dir, target);

    assertEquals(1, outcome.code(), outcome.output());
    assertTrue(
        outcome.output().contains("foundation/client/src/main/java/Client.java:2: completedStage"),
        outcome.output());
    assertTrue(outcome.output().contains("Write completedFuture"), outcome.output());
    assertTrue(outcome.output().contains("README.md:3: Akka 2.8"), outcome.output());
    assertFalse(Files.exists(target));
  }

  private record Outcome(int code, String output) {}

  private static Outcome translate(String edition, Path sources, Path target)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                JavaCommand.JAVA,
                "-XX:TieredStopAtLevel=1",
                ROOT.resolve("distribution/pekko/PekkoEdition.java").toString(),
                edition,
                sources.toString(),
                target.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Outcome(process.waitFor(), output);
  }
}
