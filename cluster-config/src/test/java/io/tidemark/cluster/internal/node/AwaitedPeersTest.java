package io.tidemark.cluster.internal.node;

import static io.tidemark.cluster.internal.node.AwaitedPeers.MAX_WAIT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class AwaitedPeersTest {
  private final AwaitedPeers peers = new AwaitedPeers();

  private List<String> overdueAt(long nowNanos, String... missing) {
    return peers.findOverdue(List.of(missing), "blocked"::equals, nowNanos);
  }

  @Test
  void the_wait_ends_for_a_silent_peer_but_not_for_one_whose_data_port_is_blocked() {
    overdueAt(0, "silent", "blocked");

    assertThat(overdueAt(MAX_WAIT_NANOS - 1, "silent", "blocked")).isEmpty();
    assertThat(overdueAt(MAX_WAIT_NANOS, "silent", "blocked")).containsExactly("silent");
  }

  @Test
  void a_peer_that_returns_to_service_gets_the_whole_time_again() {
    overdueAt(0, "silent");
    overdueAt(1);
    overdueAt(2, "silent");

    assertThat(overdueAt(MAX_WAIT_NANOS, "silent")).isEmpty();
  }
}
