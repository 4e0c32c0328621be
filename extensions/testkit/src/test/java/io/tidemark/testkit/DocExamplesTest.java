package io.tidemark.testkit;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the guides' code examples are copies of code in tests or example projects. */
class DocExamplesTest {
  private static final Pattern JAVA = Pattern.compile("```java\\R(.*?)```", Pattern.DOTALL);
  private static final Pattern SCALA = Pattern.compile("```scala\\R(.*?)```", Pattern.DOTALL);

  /** Without indentation, which depends on where it stands. */
  private static String lines(String text) {
    return text.lines().map(String::strip).filter(line -> !line.isEmpty()).collect(joining("\n"));
  }

  @ParameterizedTest
  @CsvSource({
    "topics.md, CompactionExamplesTest OperatingExamplesTest, 10",
    "operating.md, OperatingExamplesTest, 1",
    "producing-and-consuming.md, ProducingExamplesTest ConsumingSnippets ActorExamplesTest"
        + " ProjectionsExampleTest Jackson3Test, 20",
    "transactions.md, TransactionsExamplesTest, 2",
    "state-machines.md, StateMachinesExamplesTest, 10",
    "stored-classes.md, SerializationExamplesTest ChangeExamplesTest, 4",
    "testing.md, TestingExampleTest ApplicationInOneJvmTest ApplicationProcessesTest"
        + " ThreeNodesTest, 3"
  })
  void every_java_example_of_a_guide_appears_in_a_test(String page, String test, int least)
      throws IOException {
    StringBuilder all = new StringBuilder();
    for (String name : test.split(" ")) {
      all.append(ProjectTree.read(ProjectTree.file(name + ".java")));
    }
    String source = lines(all.toString());
    String text = ProjectTree.read("docs/" + page);

    List<String> examples =
        JAVA.matcher(text).results().map(MatchResult::group).map(it -> example(it)).toList();

    assertThat(examples.size())
        .as(page + " has " + examples.size() + " examples")
        .isGreaterThanOrEqualTo(least);
    examples.forEach(
        example -> assertTrue(source.contains(example), test + " does not have: " + example));
  }

  @Test
  void every_code_example_of_the_scala_guide_appears_in_its_example_project() throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(ProjectTree.path("examples/scala/src"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        all.append(lines(Files.readString(file))).append('\n');
      }
    }
    String page = ProjectTree.read("docs/scala-and-pekko.md").split("## Tidemark for Apache")[0];

    List<String> examples = SCALA.matcher(page).results().map(it -> lines(it.group(1))).toList();

    assertThat(examples.size())
        .as("the page has " + examples.size() + " examples")
        .isGreaterThanOrEqualTo(6);
    examples.forEach(
        it ->
            assertThat(all.indexOf(it))
                .as("the example does not have: " + it)
                .isGreaterThanOrEqualTo(0));
  }

  private static String example(String block) {
    return lines(block.replaceAll("```(java)?", ""));
  }
}
