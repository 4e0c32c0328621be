package io.tidemark.internal.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.management.internal.status.PartitionReport;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PartitionCommandTest {
  @Test
  void the_follower_lag_is_printed_only_for_a_partition_with_followers() {
    assertThat(linesWithReplicas(1)).doesNotContain("Follower lag");
    assertThat(linesWithReplicas(2)).containsSequence("Follower lag", "  node 2: unknown");
  }

  private static List<String> linesWithReplicas(int count) {
    List<PartitionReport.Replica> replicas =
        IntStream.rangeClosed(1, count)
            .mapToObj(PartitionCommandTest::emptyReplicaWithUnknownLag)
            .toList();
    return PartitionCommand.formatReport(
        new PartitionReport(
            "orders",
            /* partition= */ 0,
            /* leader= */ 1,
            /* leaderEpoch= */ 0,
            /* stale= */ false,
            replicas,
            List.of()));
  }

  private static PartitionReport.Replica emptyReplicaWithUnknownLag(int node) {
    return new PartitionReport.Replica(
        node,
        /* inSync= */ true,
        /* failed= */ false,
        /* joining= */ false,
        /* startOffset= */ 0,
        /* highWatermark= */ 0,
        /* endOffset= */ 0,
        /* epochs= */ List.of(),
        /* lag= */ -1,
        /* lagMs= */ -1);
  }
}
