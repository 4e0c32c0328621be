package io.tidemark.cluster.internal.join;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class QuarantineCheckTest {
  private static final List<String> PEER = List.of("node-2");

  private final QuarantineCheck check = new QuarantineCheck(0);
  private long nowNanos;

  /** Checks once a second, and returns the last result. */
  private List<String> run(int seconds, List<String> quarantined, boolean hasController) {
    List<String> lockedOutBy = List.of();
    for (int i = 0; i < seconds; i++) {
      nowNanos += SECONDS.toNanos(1);
      check.recordQuarantine(quarantined, nowNanos);
      lockedOutBy = check.findLockout(hasController, nowNanos);
    }
    return lockedOutBy;
  }

  @Test
  void a_quarantined_node_is_locked_out_after_ten_seconds_without_a_controller() {
    assertEquals(List.of(), run(60, PEER, /* hasController= */ true));
    assertEquals(List.of(), run(9, PEER, /* hasController= */ false));
    assertEquals(PEER, run(1, PEER, /* hasController= */ false));
  }

  @Test
  void a_node_without_a_controller_keeps_running_if_its_quarantined_peer_has_stopped() {
    run(60, List.of(), /* hasController= */ false);
    run(3, PEER, /* hasController= */ false);

    for (int i = 0; i < 60; i++) {
      assertEquals(List.of(), run(1, List.of(), /* hasController= */ false));
    }
  }
}
