package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.NodeIdentity.Restored;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClientClusterCheckTest {
  private static final UUID FIRST = new UUID(1, 1);
  private static final UUID SECOND = new UUID(2, 2);

  private final ClientClusterCheck cluster = new ClientClusterCheck();

  private boolean accepts(UUID id, long generation, Restored source, boolean isGone) {
    var node = new NodeIdentity(id, generation, source, -1, null, "", List.of(), 0);
    return cluster.checking(() -> isGone).check(node).isEmpty();
  }

  @Test
  void a_client_rejects_a_different_cluster_and_an_older_generation_of_its_own_cluster() {
    assertTrue(accepts(null, 0, null, false));
    assertTrue(accepts(FIRST, 5, null, false));

    assertFalse(accepts(SECOND, 9, null, true));
    assertFalse(accepts(FIRST, 4, null, true));
    assertFalse(accepts(null, 0, null, true));
  }

  @Test
  void
      a_client_switches_to_a_recovered_or_restored_cluster_only_when_its_current_cluster_is_gone() {
    assertTrue(accepts(FIRST, 0, null, false));

    assertFalse(accepts(FIRST, 5, null, false));
    assertTrue(accepts(FIRST, 5, null, true));
    assertFalse(accepts(SECOND, 0, new Restored(FIRST, 10), false));
    assertTrue(accepts(SECOND, 0, new Restored(FIRST, 10), true));
    assertFalse(accepts(FIRST, 5, null, true));
  }

  @Test
  void a_client_of_a_restored_cluster_accepts_a_later_restore_but_not_an_earlier_restore() {
    assertTrue(accepts(SECOND, 0, new Restored(FIRST, 10), false));
    assertFalse(accepts(new UUID(3, 3), 0, new Restored(FIRST, 9), true));
    assertTrue(accepts(new UUID(4, 4), 0, new Restored(FIRST, 11), true));
  }
}
