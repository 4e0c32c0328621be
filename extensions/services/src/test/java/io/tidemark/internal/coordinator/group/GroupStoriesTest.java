package io.tidemark.internal.coordinator.group;

import io.tidemark.stories.StoryRunner;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Runs the stories about consumer groups. */
class GroupStoriesTest {
  @TestFactory
  List<DynamicTest> the_group_protocol_produces_the_transcripts_in_the_story_files()
      throws IOException {
    return new StoryRunner(first -> new GroupStory(first.number(0))).tests();
  }
}
