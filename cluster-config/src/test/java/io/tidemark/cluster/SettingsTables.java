package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import io.tidemark.jvm.ProjectTree;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the tables of docs/settings.md from the {@code reference.conf} files, so that each
 * setting is explained in only one place.
 *
 * <p>An HTML comment in the page marks each table, and lists the paths whose settings belong in it.
 * A setting's description is the first paragraph of the comment directly above it. That paragraph
 * is Markdown, with links that are relative to the project's root.
 */
final class SettingsTables {
  private static final Pattern TABLE =
      Pattern.compile(
          "(<!-- generated from reference\\.conf: (.*?) -->).*?(<!-- /generated -->)",
          Pattern.DOTALL);

  /** A required setting has no default, so its file shows an example such as "# id = 1". */
  private static final Pattern REQUIRED = Pattern.compile("(?m)^ *# ([a-z-]+) = .*$");

  private static final String NO_DEFAULT = "must be set";

  /** Matches where a block extends another block, whose settings are not listed again. */
  private static final Pattern INHERITANCE = Pattern.compile("= \\$\\{[^}]+} \\{");

  /** These paths only register Tidemark's own classes, and are left out of the page. */
  private static final List<String> REGISTRATIONS =
      List.of(
          "akka.actor",
          "tidemark.control-messages",
          "tidemark.management.classes",
          "tidemark.modules",
          "tidemark.settings-checks");

  /**
   * Matches the settings that connect Tidemark's plugins, mailboxes and dispatchers to Akka. An
   * application has no reason to change them, so only {@code reference.conf} explains them.
   */
  private static final Pattern WIRING =
      Pattern.compile(
          "[.-](class|mailbox-type|plugin-dispatcher|executor)$|\\.(circuit-breaker|replay-filter)\\."
              + "|(?<!entity-)dispatcher\\.|dispatcher\\.type$|\\.journal\\.quorum\\.");

  private record Setting(String path, ConfigValue value) {
    boolean isUnder(String prefix) {
      return path.equals(prefix) || path.startsWith(prefix + ".");
    }

    String row() {
      return "| `%s` | %s | %s |\n".formatted(path, defaultValue(), description());
    }

    private String defaultValue() {
      String text = value.unwrapped().toString();
      if (text.equals(NO_DEFAULT)) {
        return text;
      }
      return text.isEmpty() ? "`\"\"`" : "`" + text + "`";
    }

    private String description() {
      String paragraph =
          value.origin().comments().stream()
              .map(String::strip)
              .takeWhile(line -> !line.isEmpty())
              .collect(Collectors.joining(" "));
      assertThat(paragraph).as("the comment above %s in reference.conf", path).isNotEmpty();
      return paragraph
          .replaceAll(" (Allowed values:|In Kafka:)", "<br>*$1*")
          .replace("|", "\\|")
          .replace("](docs/settings.md#", "](#")
          .replace("](docs/", "](");
    }
  }

  private SettingsTables() {}

  /** Returns the page with fresh tables. Fails if a setting has no comment or fits no table. */
  static String regenerate(String page) {
    List<Setting> unlisted = new ArrayList<>();
    ProjectTree.publishedFiles("reference.conf").forEach(file -> unlisted.addAll(read(file)));
    StringBuilder result = new StringBuilder();
    Matcher table = TABLE.matcher(page);
    while (table.find()) {
      table.appendReplacement(result, "$1\n\n| Setting | Default | Description |\n|---|---|---|\n");
      for (String prefix : table.group(2).split(" ")) {
        List<Setting> settings = unlisted.stream().filter(it -> it.isUnder(prefix)).toList();
        assertThat(settings).as("the settings under %s", prefix).isNotEmpty();
        settings.forEach(setting -> result.append(setting.row()));
        unlisted.removeAll(settings);
      }
      result.append('\n').append(table.group(3));
    }
    assertThat(unlisted.stream().map(Setting::path))
        .as("settings whose paths must be added to a table's marker in settings.md")
        .isEmpty();
    return table.appendTail(result).toString();
  }

  /** Returns the settings of a file, in the order in which they are written there. */
  private static List<Setting> read(Path file) {
    String text = REQUIRED.matcher(ProjectTree.read(file)).replaceAll("$1 = \"" + NO_DEFAULT + '"');
    return ConfigFactory.parseString(INHERITANCE.matcher(text).replaceAll("{")).entrySet().stream()
        .map(entry -> new Setting(entry.getKey(), entry.getValue()))
        .filter(setting -> REGISTRATIONS.stream().noneMatch(setting::isUnder))
        .filter(setting -> !WIRING.matcher(setting.path()).find())
        .sorted(Comparator.comparingInt(setting -> setting.value().origin().lineNumber()))
        .toList();
  }
}
