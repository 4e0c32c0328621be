package io.tidemark.cluster;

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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the pages show as Java is compiled, and what they show as settings is checked. */
class DocSnippetsTest {
  private static final Path DOCS = ProjectTree.path("docs");
  private static final Pattern BLOCK = Pattern.compile("```(\\w+)\\R(.*?)```", Pattern.DOTALL);

  /** A code block below a link to the file from which it is taken. */
  private static final Pattern EXCERPT =
      Pattern.compile(
          "^\\[\\S+]\\((\\S+)\\):\\R+```\\w+\\R(.*?)```", Pattern.DOTALL | Pattern.MULTILINE);

  @ParameterizedTest
  @CsvSource({
    "entities.md, EntitiesExamplesTest.java ReadModels.java EventReader.java",
    "sharding.md, Shop.java Totals.java ActorExamplesTest.java ShardingSnippets.java",
    "embedding.md, EmbeddingSnippets.java"
  })
  void each_java_block_of_a_guide_appears_in_a_compiled_source_file(String page, String sources)
      throws IOException {
    StringBuilder code = new StringBuilder();
    for (String source : sources.split(" ")) {
      for (Path file : ProjectTree.allFiles(source)) {
        code.append(withoutIndentation(ProjectTree.read(file)));
      }
    }

    List<String> blocks = blocks("java", page);

    assertTrue(!blocks.isEmpty(), page + " shows no Java");
    for (String block : blocks) {
      assertThat(code.indexOf(withoutIndentation(block)))
          .as(() -> sources + " does not hold:\n" + block)
          .isGreaterThanOrEqualTo(0);
    }
  }

  @Test
  void the_examples_have_the_same_event_reader_as_the_guide_to_read_models() throws IOException {
    Set<String> versions = new HashSet<>();
    for (Path copy : ProjectTree.allFiles("EventReader.java")) {
      versions.add(ProjectTree.read(copy).replaceFirst("package .*;", ""));
    }

    assertThat(versions).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"embedding.md, 1", "tutorial.md, 3"})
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
  void each_excerpt_in_the_tutorial_appears_in_the_file_that_it_links_to() throws IOException {
    String page = "tutorial.md";
    Path tutorial = DOCS.resolve(page);

    List<MatchResult> excerpts = EXCERPT.matcher(Files.readString(tutorial)).results().toList();

    assertThat(excerpts).hasSize(blocks("java", page).size() + blocks("hocon", page).size());
    for (MatchResult excerpt : excerpts) {
      String source = Files.readString(tutorial.resolveSibling(excerpt.group(1)));
      String[] parts = withoutIndentation(excerpt.group(2)).split(Pattern.quote("// ...\n"));
      assertThat(withoutIndentation(source)).as(excerpt.group(1)).containsSubsequence(parts);
    }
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
    return settings.replaceAll("include .*(tidemark-journal|tidemark-failover)\\.conf.*", "");
  }

  private static String withoutIndentation(String text) {
    return text.lines().map(String::strip).reduce("", (all, line) -> all + line + "\n");
  }
}
