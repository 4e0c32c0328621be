package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.GroupDescription;
import io.tidemark.client.LogTruncationException;
import io.tidemark.client.TopicPartition;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The only replica of a partition loses its log, and the partition begins again. */
@Tag("long")
class LostLogTest {
  private static final String TOPIC = "orders";
  private static final String GROUP = "billing";

  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private static void loseLog() throws IOException {
    Path dir =
        Path.of(TIDEMARK.node(1).settings().config().getString("tidemark.storage.directory"));
    String log = InProcessNodes.await(TIDEMARK.client().describeTopic(TOPIC)).topicId() + "-0";
    TIDEMARK.stop(1);
    List<Path> folders;
    try (Stream<Path> found =
        Files.find(
            dir, Integer.MAX_VALUE, (path, any) -> path.getFileName().toString().contains(log))) {
      folders = found.toList();
    }
    for (Path folder : folders) {
      PathUtils.delete(folder);
    }
    TIDEMARK.restart(1);
    TIDEMARK.leader(TOPIC, 0);
  }

  @Test
  void a_group_fails_after_an_unclean_election_and_commits_lower_offsets_once_that_is_accepted()
      throws IOException {
    TIDEMARK.createTopic(TOPIC, 1, Map.of("unclean-leader-election", "true"));
    try (Numbers numbers = new Numbers(TIDEMARK, TOPIC)) {
      InProcessNodes.await(numbers.write(10));
      assertEquals(10, GroupRun.consume(TIDEMARK, GROUP, TOPIC, 10).size());
    }

    loseLog();
    try (Numbers numbers = new Numbers(TIDEMARK, TOPIC)) {
      InProcessNodes.await(numbers.write(6));

      assertThatThrownBy(() -> GroupRun.consume(TIDEMARK, GROUP, TOPIC, 3))
          .hasCauseInstanceOf(LogTruncationException.class);
      InProcessNodes.await(TIDEMARK.client().admin().acceptLostPositions(GROUP));

      assertEquals(List.of("0", "1", "2"), GroupRun.consume(TIDEMARK, GROUP, TOPIC, 3));
      GroupDescription group = InProcessNodes.await(TIDEMARK.client().admin().describeGroup(GROUP));
      assertEquals(3, group.partitions().get(new TopicPartition(TOPIC, 0)).committed());
      assertEquals(List.of("3", "4", "5"), GroupRun.consume(TIDEMARK, GROUP, TOPIC, 3));
    }
  }
}
