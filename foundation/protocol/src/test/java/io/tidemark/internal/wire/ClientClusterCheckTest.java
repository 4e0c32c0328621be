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

  private static NodeIdentity nodeWithoutCluster() {
    return nodeOf(/* clusterId= */ null, /* generation= */ 0);
  }

  private static NodeIdentity restoredNodeOf(UUID clusterId, Restored source) {
    return nodeOf(clusterId, /* generation= */ 0, source);
  }

  private static NodeIdentity nodeOf(UUID clusterId, long generation) {
    return nodeOf(clusterId, generation, /* source= */ null);
  }

  private static NodeIdentity nodeOf(UUID clusterId, long generation, Restored source) {
    return new NodeIdentity(
        clusterId,
        generation,
        source,
        /* id= */ -1,
        /* directory= */ null,
        /* address= */ "",
        /* voters= */ List.of(),
        /* endOffset= */ 0,
        /* registered= */ null);
  }

  private boolean accepts(NodeIdentity node) {
    return cluster.newConnectionCheck(() -> false).check(node).isEmpty();
  }

  private boolean acceptsWhenOwnClusterIsGone(NodeIdentity node) {
    return cluster.newConnectionCheck(() -> true).check(node).isEmpty();
  }

  @Test
  void a_client_rejects_a_different_cluster_and_an_older_generation_of_its_own_cluster() {
    assertTrue(accepts(nodeWithoutCluster()));
    assertTrue(accepts(nodeOf(FIRST, /* generation= */ 5)));

    assertFalse(acceptsWhenOwnClusterIsGone(nodeOf(SECOND, /* generation= */ 9)));
    assertFalse(acceptsWhenOwnClusterIsGone(nodeOf(FIRST, /* generation= */ 4)));
    assertFalse(acceptsWhenOwnClusterIsGone(nodeWithoutCluster()));
  }

  @Test
  void
      a_client_switches_to_a_recovered_or_restored_cluster_only_when_its_current_cluster_is_gone() {
    assertTrue(accepts(nodeOf(FIRST, /* generation= */ 0)));

    assertFalse(accepts(nodeOf(FIRST, /* generation= */ 5)));
    assertTrue(acceptsWhenOwnClusterIsGone(nodeOf(FIRST, /* generation= */ 5)));
    assertFalse(accepts(restoredNodeOf(SECOND, new Restored(FIRST, 10))));
    assertTrue(acceptsWhenOwnClusterIsGone(restoredNodeOf(SECOND, new Restored(FIRST, 10))));
    assertFalse(acceptsWhenOwnClusterIsGone(nodeOf(FIRST, /* generation= */ 5)));
  }

  @Test
  void a_client_of_a_restored_cluster_accepts_a_later_restore_but_not_an_earlier_restore() {
    assertTrue(accepts(restoredNodeOf(SECOND, new Restored(FIRST, 10))));
    assertFalse(
        acceptsWhenOwnClusterIsGone(restoredNodeOf(new UUID(3, 3), new Restored(FIRST, 9))));
    assertTrue(
        acceptsWhenOwnClusterIsGone(restoredNodeOf(new UUID(4, 4), new Restored(FIRST, 11))));
  }
}
