package io.tidemark.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class InSyncReplicaTrackerTest {
  private static final List<Integer> REPLICAS = List.of(1, 2, 3);

  private final InSyncReplicaTracker seen = new InSyncReplicaTracker();

  @Test
  void a_partition_counts_as_recovered_when_each_replica_has_been_seen_in_the_isr_at_some_time() {
    assertFalse(seen.hasRecovered("a-0", REPLICAS, List.of(1, 2)));
    assertFalse(seen.hasRecovered("a-1", REPLICAS, List.of(1, 3)));
    assertTrue(seen.hasRecovered("a-0", REPLICAS, List.of(1, 3)));
  }

  @Test
  void after_a_reset_earlier_isr_membership_does_not_count_towards_recovery() {
    seen.hasRecovered("a-0", REPLICAS, REPLICAS);
    seen.reset();

    assertFalse(seen.hasRecovered("a-0", REPLICAS, List.of(1, 2)));
  }
}
