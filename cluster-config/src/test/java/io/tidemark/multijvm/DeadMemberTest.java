package io.tidemark.multijvm;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Situations in which the quorum works, but Akka's split brain resolver would stop nodes. */
@Tag("long")
@Tag("multi-jvm")
class DeadMemberTest {
  @Test
  void a_node_that_restarts_beside_a_dead_one_writes_and_no_node_stops() throws IOException {
    try (CoreNodes nodes = new CoreNodes(3, "")) {
      nodes.kill(1);
      nodes.assertAllWrite();

      nodes.kill(2);
      nodes.start(2);

      nodes.awaitResponse(2, "readiness", "ready");
      nodes.keepWriting(CoreNodes.RESOLVER_TIME);
    }
  }

  @Test
  void three_of_five_voters_keep_running_when_two_die_17_seconds_apart() throws IOException {
    try (CoreNodes nodes = new CoreNodes(5, "")) {
      nodes.kill(1);
      nodes.keepWriting(Duration.ofSeconds(17));

      nodes.kill(2);

      nodes.keepWriting(CoreNodes.RESOLVER_TIME);
    }
  }
}
