package io.tidemark.stories;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.ControllerStory;
import io.tidemark.internal.partition.PartitionStory;
import io.tidemark.internal.quorum.QuorumStory;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Runs the stories about partitions, the controller and its quorum. */
class StoriesTest {
  private final StoryRunner runner = new StoryRunner(StoriesTest::begin);

  @TestFactory
  List<DynamicTest> each_story_transcript_matches_the_output_of_the_real_code() throws IOException {
    return runner.tests();
  }

  @Test
  void the_story_on_the_concepts_page_shows_what_the_code_does() throws IOException {
    String page = ProjectTree.read("docs/concepts.md");
    String story = page.split("```text\n", -1)[1].split("```", -1)[0];

    assertEquals(story, runner.run(story));
  }

  /** The first command says which part of the protocol the story is about. */
  private static Story begin(Command first) {
    return switch (first.verb()) {
      case "partition" -> new PartitionStory(first.numbers());
      case "controller" -> new ControllerStory(first.numbers());
      case "quorum" -> new QuorumStory(first.number(0), first.number(1));
      default -> throw first.unknown();
    };
  }
}
