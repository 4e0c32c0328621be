package io.tidemark.multijvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator's usual work, while Akka's membership cannot change. */
@Tag("long")
@Tag("multi-jvm")
class OperationsBesideDeadMemberTest {
  private static final String PHASE_TIMEOUT = "timed out after";

  @Test
  void a_dead_node_is_replaced_and_the_others_restart_in_turn_while_akka_still_lists_it()
      throws IOException {
    try (CoreNodes nodes = new CoreNodes(3, "")) {
      nodes.kill(3);
      nodes.awaitResponse(1, "dead-members", "[" + nodes.address(3) + "]");

      nodes.start(4);
      nodes.awaitResponse(4, "readiness", "ready");
      nodes.awaitResponse(4, "drain 3", "Done");
      nodes.awaitResponse(4, "unregister 3", "Done");

      for (int id : new int[] {1, 4, 2}) {
        assertThat(nodes.stop(id)).contains("has handed over").doesNotContain(PHASE_TIMEOUT);
        nodes.assertAllWrite();
        nodes.start(id);
        nodes.awaitResponse(id, "readiness", "ready");
      }
      nodes.assertAllWrite();
    }
  }

  @Test
  void nodes_with_a_shard_coordinator_stop_beside_a_dead_member_without_a_timeout()
      throws IOException {
    try (CoreNodes nodes = new CoreNodes(3, "")) {
      for (int id = 1; id <= 3; id++) {
        nodes.awaitResponse(id, "shard", "started");
      }
      nodes.kill(3);
      nodes.awaitResponse(1, "dead-members", "[" + nodes.address(3) + "]");

      assertThat(nodes.stop(1)).doesNotContain("[cluster-exiting] " + PHASE_TIMEOUT);
      assertThat(nodes.stop(2)).doesNotContain("[cluster-exiting] " + PHASE_TIMEOUT);
    }
  }

  @Test
  void a_node_that_restarts_below_the_minimum_number_of_members_is_ready_and_writes()
      throws IOException {
    try (CoreNodes nodes = new CoreNodes(3, "akka.cluster.min-nr-of-members = 3")) {
      nodes.stop(3);
      nodes.stop(2);

      nodes.start(2);

      nodes.awaitResponse(2, "readiness", "ready");
      nodes.assertAllWrite();
      assertThat(nodes.stop(2)).doesNotContain(PHASE_TIMEOUT);
    }
  }
}
