package io.tidemark.internal.coordinator.group;

import io.tidemark.stories.StoryRunner;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Runs the stories about consumer groups. */
class GroupStoriesTest {
  @TestFactory
  List<DynamicTest> the_protocol_runs_as_its_stories_say() throws IOException {
    return new StoryRunner(first -> new GroupStory(first.number(0))).tests();
  }
}
