package io.tidemark.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.chaos.WriteStallMeter.Stall;
import io.tidemark.chaos.fault.ChaosFault;
import io.tidemark.chaos.fault.FaultKind;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WriteStallMeterTest {
  private long now;
  private final WriteStallMeter meter = new WriteStallMeter(() -> now, Set.of(1, 2, 3));

  @Test
  void a_stall_is_attributed_to_the_fault_that_began_just_after_the_write_was_sent() {
    begin(100, FaultKind.BROKEN_LINK, 1);

    meter.recordStall(99, 130);

    assertEquals(new Stall(99, 130, "during broken-link 1-2"), meter.longest());
    assertEquals(meter.longest(), meter.longestWithMajority());
  }

  @Test
  void beside_a_dead_node_a_majority_returns_when_the_restarted_actor_system_has_started() {
    begin(100, FaultKind.DEAD_NODE, 1);
    ChaosFault kill = begin(200, FaultKind.KILL, 3);
    meter.setStartedNodes(Set.of(2));
    now = 210;
    meter.faultEnded(kill);
    now = 260;
    meter.setStartedNodes(Set.of(2, 3));

    meter.recordStall(198, 275);

    String cause = "after kill 3, during dead-node 1";
    assertEquals(new Stall(198, 275, cause), meter.longest());
    assertEquals(new Stall(260, 275, cause), meter.longestWithMajority());
  }

  @Test
  void two_healthy_nodes_are_no_majority_while_the_link_between_them_is_cut() {
    begin(100, FaultKind.CUT, 1);
    begin(110, FaultKind.PAUSE, 3);

    meter.recordStall(105, 200);

    assertEquals(new Stall(105, 200, "during cut 1-2 with pause 3"), meter.longest());
    assertEquals(new Stall(105, 110, "during cut 1-2"), meter.longestWithMajority());
  }

  private ChaosFault begin(long time, FaultKind kind, int node) {
    ChaosFault fault = new ChaosFault(kind, node, 2, 0, 0, 1_000);
    now = time;
    meter.faultBegan(fault);
    return fault;
  }
}
