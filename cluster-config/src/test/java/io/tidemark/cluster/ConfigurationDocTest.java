package io.tidemark.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** docs/settings.md against the files that define the settings. */
class ConfigurationDocTest {
  private static final Path PAGE = ProjectTree.path("docs/settings.md");

  private static final String STANDALONE = "## tidemark-standalone.conf";

  private static final Pattern ROW = Pattern.compile("\\| `([^`]+)` \\| `([^`]*)` \\|.*");

  /** Returns the values in the hand-written table at the end of the page, by their paths. */
  private static Map<String, String> documentedForStandalone() throws IOException {
    String page = Files.readString(PAGE);
    assertThat(page).contains(STANDALONE);
    Map<String, String> found = new TreeMap<>();
    for (String line : page.substring(page.indexOf(STANDALONE)).split("\n")) {
      Matcher row = ROW.matcher(line);
      if (row.matches()) {
        String value = row.group(2).replace("\"\"", "");
        assertNull(found.put(row.group(1), value), () -> row.group(1) + " is described twice");
      }
    }
    return found;
  }

  private static Map<String, String> defined(Path file) {
    Config config = ConfigFactory.parseFile(file.toFile()).resolve();
    Map<String, String> found = new TreeMap<>();
    config
        .entrySet()
        .forEach(entry -> found.put(entry.getKey(), entry.getValue().unwrapped().toString()));
    return found;
  }

  private static Path resource(String module, String name) {
    return ProjectTree.module(module).folder().resolve("src/main/resources").resolve(name);
  }

  @Test
  void the_tables_of_settings_match_the_reference_conf_files() throws IOException {
    String generated = SettingsTables.regenerate(Files.readString(PAGE));
    if (Boolean.getBoolean("tidemark.docs.rewrite")) {
      Files.writeString(PAGE, generated);
    }

    assertThat(PAGE)
        .as("Edit reference.conf, not the tables, and rerun with -Dtidemark.docs.rewrite=true")
        .usingCharset(UTF_8)
        .hasContent(generated);
  }

  @Test
  void every_setting_that_only_a_standalone_node_has_is_described_with_its_value()
      throws IOException {
    Map<String, String> node = defined(resource("cluster-config", "tidemark-node.conf"));
    Map<String, String> logging = defined(resource("cluster-config", "tidemark-logging.conf"));
    Map<String, String> standalone =
        defined(resource("cluster-config", "tidemark-standalone.conf"));
    standalone.entrySet().removeAll(node.entrySet());
    standalone.entrySet().removeAll(logging.entrySet());

    assertSame(standalone, documentedForStandalone());
  }

  @Test
  void the_configured_topic_defaults_equal_the_built_in_defaults() {
    Map<String, String> defaults = new TreeMap<>();
    ConfigFactory.parseFile(resource("cluster-config", "reference.conf").toFile())
        .getConfig("tidemark.topic-defaults")
        .entrySet()
        .forEach(entry -> defaults.put(entry.getKey(), entry.getValue().unwrapped().toString()));

    assertEquals(8, defaults.size());
    assertEquals(TopicConfig.DEFAULT, TopicConfig.parse(defaults));
  }

  private static void assertSame(Map<String, String> defined, Map<String, String> documented) {
    Set<String> undescribed = lines(defined);
    undescribed.removeAll(lines(documented));
    Set<String> wrong = lines(documented);
    wrong.removeAll(lines(defined));
    assertEquals(Set.of(), undescribed, "settings that docs/settings.md lacks");
    assertEquals(Set.of(), wrong, "docs/settings.md says so, the files do not");
  }

  private static Set<String> lines(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(setting -> setting.getKey() + " = " + setting.getValue())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
