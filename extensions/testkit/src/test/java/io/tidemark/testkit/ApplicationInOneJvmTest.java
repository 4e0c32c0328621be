package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.MachineRef;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ApplicationInOneJvmTest {
  @Test
  @Tag("long")
  void the_application_starts_on_each_node_and_again_after_a_restart() {
    Map<Integer, MachineRef<Long>> counters = new ConcurrentHashMap<>();
    TidemarkTestKit nodes =
        TidemarkTestKit.threeNodes()
            .withSettings(id -> "counter.name = counter-" + id)
            .onStart((id, system) -> counters.put(id, Counter.start(system)));

    // This would never end if the nodes started one after the other.
    try (TidemarkTestKit kit =
        nodes
            .onStart((id, system) -> InProcessNodes.await(Tidemark.get(system).whenReady()))
            .start()) {
      assertEquals("counter-2", kit.node(2).settings().config().getString("counter.name"));
      assertEquals(1, InProcessNodes.await(counters.get(1).ask(new Counter.Add())));

      kit.stop(3);
      counters.remove(3);
      kit.restart(3);
      kit.awaitReady(3);

      assertEquals(2, InProcessNodes.await(counters.get(3).ask(new Counter.Add())));
    }
  }

  @Test
  void starting_the_test_kit_fails_with_the_exception_of_the_on_start_hook() {
    RuntimeException error = new IllegalArgumentException("no database");
    TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .onStart(
                (id, system) -> {
                  throw error;
                });

    assertSame(error, assertThrows(IllegalStateException.class, kit::start).getCause());
  }
}
