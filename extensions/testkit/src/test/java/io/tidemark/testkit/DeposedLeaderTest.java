package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.TidemarkClient;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class DeposedLeaderTest {
  /**
   * The deposed leader must keep running while it is disconnected. On a busy host, the test takes
   * long enough for Akka's split brain resolver to down that node, so the resolver is delayed.
   */
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes()
          .withNetworkFaults()
          .withSettings("akka.cluster.split-brain-resolver.stable-after = 10 minutes");

  /** The deposed leader still serves clients, and its log ends before the group's offset. */
  @Test
  void a_deposed_leader_does_not_make_a_group_reset_its_offsets() {
    TIDEMARK.createTopic("deposed", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "deposed")) {
      InProcessNodes.await(numbers.write(10));
      int deposed = TIDEMARK.leader("deposed", 0);
      String group = groupCoordinatedByOtherThan(deposed);
      List<Integer> others =
          IntStream.rangeClosed(1, 3).filter(id -> id != deposed).boxed().toList();
      others.forEach(other -> TIDEMARK.disconnect(deposed, other));
      TIDEMARK.awaitOtherLeader("deposed", 0, deposed);
      InProcessNodes.await(numbers.write(10));
      assertEquals(20, GroupRun.consume(TIDEMARK, group, "deposed", 20).size());

      List<String> onlyDeposed = List.of(TIDEMARK.remotingAddresses().get(deposed - 1));
      TidemarkClient client = TidemarkClient.connectByRemoting(TIDEMARK.system(), onlyDeposed);
      GroupRun next = new GroupRun(TIDEMARK, client, group, "deposed", 1);
      next.awaitAssigned();
      assertEquals(
          deposed,
          InProcessNodes.await(client.describeTopic("deposed")).partitions().get(0).leader());
      TIDEMARK.heal();
      InProcessNodes.await(numbers.write(1));

      assertEquals(List.of("20"), next.values());
      TIDEMARK.awaitInSync("deposed");
    }
  }

  private static String groupCoordinatedByOtherThan(int node) {
    TIDEMARK.awaitInSync(TopicName.GROUPS);
    // Another broker may answer, which does not know the new topic yet.
    List<PartitionDescription> partitions =
        Awaitility.await()
            .dontCatchUncaughtExceptions()
            .atMost(Duration.ofMinutes(1))
            .until(
                () ->
                    InProcessNodes.await(TIDEMARK.client().describeTopic(TopicName.GROUPS))
                        .partitions(),
                found -> !found.isEmpty());
    return IntStream.range(0, 100)
        .mapToObj(i -> "group-" + i)
        .filter(
            group ->
                partitions.get(GroupRequestRules.partitionOf(group, partitions.size())).leader()
                    != node)
        .findFirst()
        .orElseThrow();
  }
}
