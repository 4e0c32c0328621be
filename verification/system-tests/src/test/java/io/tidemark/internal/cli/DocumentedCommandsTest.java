package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Finds commands of the project's own scripts that a page gets wrong, because a script, subcommand,
 * check or option has been renamed or removed. It runs none of them.
 *
 * <p>Commands of {@code bin/tidemark} are compared with its real parser. A shell script has no such
 * model, so each plain word of a command must appear in the script's code, or in the code beside
 * the script, to which it may pass its arguments.
 */
class DocumentedCommandsTest {
  private static final Pattern CODE =
      Pattern.compile("(?s)```(?:sh)?\\n(.*?)```|```.*?```|`([^`]+)`");

  /** A path without an extension in one of the folders that have scripts, and its arguments. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?<![\\w/.-])((?:\\.ci|bin|distribution|examples|verification)/[a-z/-]*[a-z])(?=\\s|$)([^\\n#|;&<>()]*)");

  /** A subcommand, a check or an option, as opposed to a value, a path or a placeholder. */
  private static final Pattern WORD = Pattern.compile("(--)?[a-z][a-z0-9-]*");

  /** They pass their arguments to a foreign program, or take a name that the user chooses. */
  private static final List<String> SCRIPTS_WITH_FREE_ARGUMENTS =
      List.of(".ci/javascript", ".ci/seaweedfs", "distribution/kubernetes/roll-out");

  private static final Path SIMULATOR = ProjectTree.module("simulator").folder();

  private final CommandLine tidemark = Main.commandLine();

  @Test
  void the_pages_name_only_scripts_subcommands_and_options_that_exist() {
    List<String> commands = new ArrayList<>();
    List<String> mistakes = new ArrayList<>();
    for (Path page : ProjectTree.allFiles(".md")) {
      for (String command : commandsIn(ProjectTree.read(page))) {
        if (isLeftOutOfThisEdition(command)) {
          continue;
        }
        commands.add(command);
        unknownWordsOf(command)
            .forEach(it -> mistakes.add("%s: '%s' in '%s'".formatted(page, it, command)));
      }
    }

    assertThat(commands).hasSizeGreaterThan(200);
    assertThat(mistakes).as("commands that would fail").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "`.ci/run only tested-versions`",
        "`.ci/run links no-such-check`",
        "`distribution/pekko/verify all`",
        "`verification/benchmarks/journals/run queries`",
        "`verification/benchmarks/run cluster orders --no-such-option`",
        "```sh\nbin/tidemark bench nothing\n```",
        "```sh\nbin/tidemark status \\\n  --no-such-option 1\n```",
        "`bin/tidemark simulate --no-such-option`"
      })
  void a_wrong_script_subcommand_check_or_option_is_found(String page) {
    assertThat(commandsIn(page).stream().flatMap(this::unknownWordsOf)).hasSize(1);
  }

  /** The edition for Pekko is generated without two folders, whose scripts run in the sources. */
  private static boolean isLeftOutOfThisEdition(String command) {
    return Stream.of(".ci/", "distribution/pekko/")
        .anyMatch(it -> command.startsWith(it) && !Files.exists(ProjectTree.ROOT.resolve(it)));
  }

  private static List<String> commandsIn(String page) {
    return CODE.matcher(page)
        .results()
        .flatMap(
            code ->
                Stream.concat(Stream.ofNullable(code.group(1)), Stream.ofNullable(code.group(2))))
        .flatMap(code -> COMMAND.matcher(code.replace("\\\n", " ").replaceAll("#.*", "")).results())
        .filter(command -> !command.group(1).contains("/target/"))
        .filter(command -> !Files.isDirectory(ProjectTree.ROOT.resolve(command.group(1))))
        .map(command -> command.group().strip())
        .toList();
  }

  private Stream<String> unknownWordsOf(String command) {
    List<String> parts = List.of(command.split("[\\s=]+"));
    Path script = ProjectTree.ROOT.resolve(parts.get(0));
    List<String> arguments = parts.subList(1, parts.size());
    if (!Files.isRegularFile(script)) {
      return Stream.of(parts.get(0));
    } else if (command.startsWith("bin/tidemark simulate")) {
      // The simulator is not on this module's class path.
      return missingFrom(SIMULATOR, optionsIn(arguments));
    } else if (command.startsWith("bin/tidemark")) {
      return command.contains(" kafka-") ? Stream.empty() : unknownToParser(arguments);
    } else if (SCRIPTS_WITH_FREE_ARGUMENTS.contains(parts.get(0))) {
      return Stream.empty();
    }
    // The scripts in .ci are unrelated to each other.
    Path sources = command.startsWith(".ci") ? script : script.getParent();
    // After its first word, a benchmark's command has values and names from many Java programs.
    boolean isBenchmark = command.startsWith("verification/benchmarks/run");
    Stream<String> words = arguments.stream().takeWhile(it -> !it.startsWith("--"));
    return Stream.concat(
        isBenchmark ? missingFrom(script, words.limit(1)) : missingFrom(sources, words),
        missingFrom(sources, optionsIn(arguments)));
  }

  private Stream<String> unknownToParser(List<String> arguments) {
    CommandLine current = tidemark;
    boolean expectsSubcommand = true;
    List<String> unknown = new ArrayList<>();
    for (String argument : arguments) {
      if (argument.startsWith("--")) {
        expectsSubcommand = false;
        if (current.getCommandSpec().findOption(argument) == null) {
          unknown.add(argument);
        }
      } else if (current.getSubcommands().containsKey(argument)) {
        current = current.getSubcommands().get(argument);
      } else if (expectsSubcommand
          && WORD.matcher(argument).matches()
          && current.getCommandSpec().positionalParameters().isEmpty()) {
        unknown.add(argument);
      }
    }
    return unknown.stream();
  }

  private static Stream<String> optionsIn(List<String> arguments) {
    return arguments.stream().filter(it -> it.startsWith("--") && !it.equals("--help"));
  }

  /** Returns the plain words that no script or Java source at or below the path contains. */
  private static Stream<String> missingFrom(Path sources, Stream<String> arguments) {
    return arguments
        .filter(it -> WORD.matcher(it).matches())
        .filter(
            word -> {
              Pattern use = Pattern.compile("(?<![\\w-])" + word + "(?![\\w-])");
              return ProjectTree.filesBelow(sources)
                  .filter(it -> it.getFileName().toString().matches("[\\w-]+(\\.java|\\.py)?"))
                  .noneMatch(it -> use.matcher(withoutShellComments(it)).find());
            });
  }

  private static String withoutShellComments(Path file) {
    return ProjectTree.read(file).replaceAll("(?m)^\\s*#.*", "");
  }
}
