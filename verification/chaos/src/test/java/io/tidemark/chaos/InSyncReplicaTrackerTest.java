package io.tidemark.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class InSyncReplicaTrackerTest {
  private static final List<Integer> REPLICAS = List.of(1, 2, 3);

  private final InSyncReplicaTracker seen = new InSyncReplicaTracker();

  @Test
  void a_partition_has_recovered_when_each_replica_was_in_sync_once() {
    assertFalse(seen.hasRecovered("a-0", REPLICAS, List.of(1, 2)));
    assertFalse(seen.hasRecovered("a-1", REPLICAS, List.of(1, 3)));
    assertTrue(seen.hasRecovered("a-0", REPLICAS, List.of(1, 3)));
  }

  @Test
  void a_replica_must_return_again_after_the_next_fault() {
    seen.hasRecovered("a-0", REPLICAS, REPLICAS);
    seen.forget();

    assertFalse(seen.hasRecovered("a-0", REPLICAS, List.of(1, 2)));
  }
}
