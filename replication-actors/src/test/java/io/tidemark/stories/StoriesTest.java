package io.tidemark.stories;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.internal.controller.ControllerStory;
import io.tidemark.internal.coordinator.group.GroupStory;
import io.tidemark.internal.quorum.QuorumStory;
import io.tidemark.internal.replica.PartitionStory;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs of the protocol as text. A line that begins in the first column is a command, or a comment
 * after {@code #}. The indented lines below a command are what it has to cause.
 */
class StoriesTest {
  private static final Path FOLDER = Path.of("src/test/resources/io/tidemark/stories");
  private static final String REWRITE = "tidemark.stories.rewrite";
  private static final String INDENT = "    ";

  @TestFactory
  List<DynamicTest> the_protocol_runs_as_its_stories_say() throws IOException {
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

  @Test
  void the_story_on_the_concepts_page_shows_what_the_code_does() throws IOException {
    String page = ProjectTree.read("docs/learn/concepts.md");
    String story = page.split("```text\n", -1)[1].split("```", -1)[0];

    assertEquals(story, run(story));
  }

  private static void check(Path file) throws IOException {
    String expected = Files.readString(file);
    String actual = run(expected);
    if (Boolean.getBoolean(REWRITE)) {
      Files.writeString(file, actual);
    } else {
      assertEquals(expected, actual, "If the change is intended, run with -D" + REWRITE + "=true");
    }
  }

  private static String run(String text) {
    List<String> lines = new ArrayList<>();
    Story story = null;
    for (String line : text.lines().filter(it -> !it.startsWith(INDENT)).toList()) {
      lines.add(line);
      if (!line.isBlank() && !line.startsWith("#")) {
        Command command = new Command(line);
        story = story == null ? begin(command) : story;
        story.run(command, caused -> lines.add(INDENT + caused));
      }
    }
    return String.join("\n", lines) + "\n";
  }

  /** The first command says which part of the protocol the story is about. */
  private static Story begin(Command first) {
    return switch (first.verb()) {
      case "partition" -> new PartitionStory(first.numbers());
      case "controller" -> new ControllerStory(first.numbers());
      case "quorum" -> new QuorumStory(first.number(0), first.number(1));
      case "group" -> new GroupStory(first.number(0));
      default -> throw first.unknown();
    };
  }
}
