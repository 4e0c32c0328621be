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
            .mapToObj(
                node ->
                    new PartitionReport.Replica(
                        node, true, false, false, 0, 0, 0, List.of(), -1, -1))
            .toList();
    return PartitionCommand.linesOf(new PartitionReport("orders", 0, 1, 0, replicas, List.of()));
  }
}
