package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorSystem;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Commits that come faster than a coordinator writes them: its log waits to be rewritten. */
final class GroupLoad {
  private static final int LARGE = 5_000;
  private static final int SMALL_FOR_EACH_LARGE = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final PeerConnections nodes;
  private final String coordinator;
  private final UUID topic;
  private final TestProbe<GroupAnswered> responses;

  /**
   * @param coordinator its address
   * @param topic the one whose offsets are committed
   */
  GroupLoad(ActorSystem<?> system, PeerConnections nodes, String coordinator, UUID topic) {
    this.topic = topic;
    this.nodes = nodes;
    this.coordinator = coordinator;
    this.responses = TestProbe.create(system);
  }

  private void send(String group, long sequence, int partitions) {
    List<CommittedOffset> offsets =
        IntStream.range(0, partitions)
            .mapToObj(i -> new CommittedOffset(new PartitionId(topic, i), sequence, 0))
            .toList();
    CommitOffsets commit =
        new CommitOffsets(
            group, /* memberId= */ "", /* generation= */ 0, /* version= */ 0, sequence, offsets);
    nodes.tell(coordinator, new AskGroup(sequence, commit, responses.getRef()));
  }

  /**
   * Commits one offset of each new group, and many of the large one.
   *
   * @return whether all is committed; false when the coordinator changed meanwhile
   */
  boolean commit(String large, List<String> created) {
    do {
      send(large, 0, 1);
    } while (responses.receiveMessage(TIMEOUT).response().error().isRetriable());
    int sent = 0;
    for (String group : created) {
      if (sent++ % SMALL_FOR_EACH_LARGE == 0) {
        send(large, sent, LARGE);
      }
      send(group, sent, 1);
    }
    int expected = sent + (sent + SMALL_FOR_EACH_LARGE - 1) / SMALL_FOR_EACH_LARGE;
    boolean committed = true;
    for (int i = 0; i < expected; i++) {
      ErrorCode error = responses.receiveMessage(TIMEOUT).response().error();
      assertTrue(error == ErrorCode.NONE || error.isRetriable(), error::toString);
      committed &= error == ErrorCode.NONE;
    }
    return committed;
  }
}
