package io.tidemark.machines.internal.core.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class MachineProblemsTest {
  private static final int MAX_KEPT = 10_000;

  /** Recording and forgetting faults needs no host. */
  private final MachineProblems problems = new MachineProblems(null);

  @Test
  void the_faults_of_passivated_machines_are_remembered_only_up_to_a_limit() {
    for (int i = 1; i <= MAX_KEPT; i++) {
      problems.setFault("m" + i, "its event failed");
      problems.handleEvicted("m" + i);
    }
    assertEquals(MAX_KEPT, problems.unavailableCount());

    problems.setFault("one more", "its event failed");
    assertTrue(problems.hasFault("one more"), "a machine in memory always keeps its fault");
    problems.handleEvicted("one more");

    assertFalse(problems.hasFault("one more"));
    assertEquals(MAX_KEPT, problems.unavailableCount());
  }
}
