package io.tidemark.stories;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * Runs stories, which describe runs of the protocol as text. A line that begins in the first column
 * is a command, or a comment after {@code #}. The indented lines below a command are what it has to
 * cause.
 */
public final class StoryRunner {
  private static final Path FOLDER = Path.of("src/test/resources/io/tidemark/stories");
  private static final String REWRITE = "tidemark.stories.rewrite";
  private static final String INDENT = "    ";

  private final Function<Command, Story> begin;

  /**
   * @param begin creates the story for its first command, which names a part of the protocol
   */
  public StoryRunner(Function<Command, Story> begin) {
    this.begin = begin;
  }

  /** Returns a test for each story in the resources of the module whose tests are running. */
  public List<DynamicTest> tests() throws IOException {
    try (Stream<Path> files = Files.list(FOLDER)) {
      List<DynamicTest> tests =
          files
              .sorted()
              .map(file -> DynamicTest.dynamicTest(file.getFileName() + "", () -> check(file)))
              .toList();
      assertFalse(tests.isEmpty());
      return tests;
    }
  }

  private void check(Path file) throws IOException {
    String expected = Files.readString(file);
    String actual = run(expected);
    if (Boolean.getBoolean(REWRITE)) {
      Files.writeString(file, actual);
    } else {
      assertEquals(expected, actual, "If the change is intended, run with -D" + REWRITE + "=true");
    }
  }

  /** Runs the commands of a story, and returns its text with what they have really caused. */
  String run(String text) {
    List<String> lines = new ArrayList<>();
    Story story = null;
    for (String line : text.lines().filter(it -> !it.startsWith(INDENT)).toList()) {
      lines.add(line);
      if (!line.isBlank() && !line.startsWith("#")) {
        Command command = new Command(line);
        story = story == null ? begin.apply(command) : story;
        story.run(command, caused -> lines.add(INDENT + caused));
      }
    }
    return String.join("\n", lines) + "\n";
  }
}
