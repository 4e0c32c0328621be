package io.tidemark.cluster;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the pages show as Java is compiled, and what they show as settings is checked. */
class DocSnippetsTest {
  private static final Path DOCS = ProjectTree.path("docs");
  private static final Pattern BLOCK = Pattern.compile("```(\\w+)\\R(.*?)```", Pattern.DOTALL);
  private static final Path TUTORIAL = ProjectTree.path("examples/tutorial");

  /** A block below the name of its file. */
  private static final Pattern FILE =
      Pattern.compile("^`(\\S+)`:\\R+```\\w+\\R(.*?)```", Pattern.DOTALL | Pattern.MULTILINE);

  @ParameterizedTest
  @CsvSource({
    "how-to/consuming.md, ConsumingSnippets.java ProjectionsExampleTest.java",
    "how-to/projections.md, PopularityProjection.java",
    "how-to/embedding.md, EmbeddingSnippets.java"
  })
  void each_java_block_of_a_guide_appears_in_a_compiled_source_file(String page, String sources)
      throws IOException {
    StringBuilder code = new StringBuilder();
    for (String source : sources.split(" ")) {
      code.append(withoutIndentation(ProjectTree.read(ProjectTree.file(source))));
    }

    List<String> blocks = blocks("java", page);

    assertTrue(!blocks.isEmpty(), page + " shows no Java");
    for (String block : blocks) {
      assertThat(code.indexOf(withoutIndentation(block)))
          .as(() -> sources + " does not hold:\n" + block)
          .isGreaterThanOrEqualTo(0);
    }
  }

  @ParameterizedTest
  @CsvSource({"how-to/embedding.md, 1", "learn/getting-started.md, 3"})
  void the_settings_shown_in_the_docs_are_valid_node_configurations(String page, int nodes)
      throws IOException {
    List<String> blocks = blocks("hocon", page);

    assertTrue(!blocks.isEmpty(), page + " shows no settings");
    for (String block : blocks) {
      for (int node = 1; node <= nodes; node++) {
        Config settings =
            ConfigFactory.parseString("node = " + node)
                .withFallback(ConfigFactory.parseString(withoutEntities(block)))
                .withFallback(ConfigFactory.load())
                .resolve();
        if (block.contains("voters")) {
          TidemarkSettings checked = TidemarkSettings.check(settings);
          assertEquals(node, checked.brokerId());
          assertEquals(List.of(), checked.warnings());
          assertEquals(
              checked.voters().get(node - 1),
              "%s:%s"
                  .formatted(
                      settings.getString("akka.remote.artery.canonical.hostname"),
                      settings.getInt("akka.remote.artery.canonical.port")));
        }
      }
    }
  }

  @Test
  void the_tutorial_shows_each_file_of_its_project_in_full() throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> sources = Files.walk(TUTORIAL.resolve("src"))) {
      for (Path file : sources.filter(Files::isRegularFile).toList()) {
        files.put(TUTORIAL.relativize(file).toString(), Files.readString(file));
      }
    }
    files.put("pom.xml", Files.readString(TUTORIAL.resolve("pom.xml")));

    Map<String, String> shown =
        FILE.matcher(Files.readString(DOCS.resolve("learn/getting-started.md")))
            .results()
            .collect(toMap(block -> block.group(1), block -> block.group(2)));

    assertEquals(files.keySet(), shown.keySet());
    files.forEach((name, text) -> assertEquals(text, shown.get(name), name));
  }

  private static List<String> blocks(String language, String page) throws IOException {
    return BLOCK
        .matcher(Files.readString(DOCS.resolve(page)))
        .results()
        .filter(block -> block.group(1).equals(language))
        .map(block -> block.group(2))
        .toList();
  }

  /** That module is not on this class path. The tutorial's own test loads its files. */
  private static String withoutEntities(String settings) {
    return settings.replaceAll("include .*(tidemark-journal|entity-failover)\\.conf.*", "");
  }

  private static String withoutIndentation(String text) {
    return text.lines().map(String::strip).reduce("", (all, line) -> all + line + "\n");
  }
}
