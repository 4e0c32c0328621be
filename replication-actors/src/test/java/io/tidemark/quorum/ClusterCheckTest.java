package io.tidemark.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.protocol.QuorumMessage.HelloResponse;
import io.tidemark.quorum.ClusterCheck.Verdict;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterCheckTest {
  private static final UUID OWN = new UUID(1, 1);
  private static final UUID OTHER = new UUID(2, 2);

  private final ClusterCheck check = new ClusterCheck(() -> OWN);

  private static HelloResponse hello(int id, int leader) {
    return new HelloResponse(id, new UUID(3, id), "node:" + id, false, List.of(), leader, 7);
  }

  @Test
  void a_sender_is_foreign_only_when_both_sides_have_different_clusters() {
    assertTrue(check.isForeign(OTHER));
    assertFalse(check.isForeign(OWN));
    assertFalse(check.isForeign(null));
    assertFalse(new ClusterCheck(() -> null).isForeign(OTHER));
  }

  @Test
  void the_quorum_gets_no_hello_of_another_cluster() {
    assertEquals(Verdict.ACCEPT, check.check(hello(2, 2), OWN));
    assertEquals(Verdict.IGNORE, check.check(hello(2, 3), OTHER));
    assertEquals(Verdict.FOREIGN_LEADER, check.check(hello(2, 2), OTHER));
  }
}
