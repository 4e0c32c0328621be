package io.tidemark.machines.internal.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.machines.internal.reflect.StateChangeHash;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class MachineStateTest {
  private static final List<String> SMALL = List.of("a");

  /** Fits the fingerprint's larger budget, but not the usual budget. */
  private static final List<String> MEDIUM = Collections.nCopies(100, "a");

  @Test
  void the_leader_and_a_follower_compute_the_same_state_from_an_event() {
    for (long eventCount : List.of(0L, 63L, 64L)) {
      MachineState<List<String>> before = emptyAfter(eventCount);

      assertEquals(
          before.afterEvent(7, Payload.NONE, MEDIUM),
          before.transitionTo(7, Payload.NONE, MEDIUM).after());
    }
  }

  @Test
  void the_leader_hashes_the_change_only_if_the_new_fingerprint_leaves_out_a_part_of_the_state() {
    assertEquals(StateChangeHash.Result.NONE, changeHashAfter(64, SMALL));
    assertEquals(StateChangeHash.Result.NONE, changeHashAfter(63, MEDIUM));
    assertNotEquals(StateChangeHash.Result.NONE, changeHashAfter(64, MEDIUM));
  }

  private static StateChangeHash.Result changeHashAfter(long eventCount, List<String> next) {
    return emptyAfter(eventCount).transitionTo(7, Payload.NONE, next).changeHash();
  }

  private static MachineState<List<String>> emptyAfter(long eventCount) {
    return MachineState.of("id", 0, eventCount, List.of(), ValueConverters.NONE);
  }
}
