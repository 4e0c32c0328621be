package io.tidemark.internal.quorum;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link ClusterIdentityCheck} treats clients, new nodes and nodes that have moved. The
 * check runs on node 2, and the cluster's nodes are registered at host1, host2 and host3.
 */
class PeerAdmissionTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final UUID OTHER_CLUSTER = new UUID(2, 2);
  private static final long OTHER_PROCESS = 77;

  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private NodeIdentity self = node(CLUSTER, 2, "host2:1", List.of("host2:1"));

  private static NodeIdentity node(UUID clusterId, int id, String address, List<String> voters) {
    return new NodeIdentity(
        clusterId,
        /* generation= */ 0,
        /* restoredFrom= */ null,
        id,
        new UUID(id, 0),
        address,
        NodeIdentity.hashesOf(voters),
        /* endOffset= */ 100,
        /* registered= */ null);
  }

  private static NodeIdentity clientOf(UUID clusterId) {
    return node(clusterId, 1, "host1:1", List.of()).forClient();
  }

  /** Returns node 1 at its registered address, with another last registration in its own log. */
  private NodeIdentity restartedNode(long registrationOffset) {
    long endOffset = registrationOffset + 1;
    var registration =
        new NodeIdentity.Registered(
            registrationOffset, OTHER_PROCESS, "host1:1".hashCode(), endOffset);
    return new NodeIdentity(
        CLUSTER,
        /* generation= */ 0,
        /* restoredFrom= */ null,
        /* id= */ 1,
        new UUID(1, 0),
        "host1:1",
        self.voters(),
        endOffset,
        registration);
  }

  private boolean accepts(NodeIdentity peer) {
    return new ClusterIdentityCheck(
            self,
            cluster.image,
            Map.of(),
            /* isQuorumHealthy= */ false,
            /* isEndorsedByVoters= */ false)
        .check(peer)
        .isEmpty();
  }

  @Test
  void a_client_is_accepted_unless_it_has_been_connected_to_another_cluster() {
    assertTrue(accepts(NodeIdentity.UNKNOWN));
    assertTrue(accepts(clientOf(CLUSTER)));
    assertFalse(accepts(clientOf(OTHER_CLUSTER)));
  }

  @Test
  void a_new_node_accepts_another_new_node_only_if_they_share_a_configured_voter() {
    self = node(/* clusterId= */ null, 2, "host2:1", List.of("host2:1"));

    assertTrue(accepts(node(/* clusterId= */ null, 4, "host4:1", List.of("host2:1"))));
    assertFalse(accepts(node(/* clusterId= */ null, 4, "host4:1", List.of("host4:1"))));
  }

  @Test
  void a_moved_node_is_accepted_if_at_least_half_of_its_configured_voters_are_registered_brokers() {
    assertTrue(accepts(node(CLUSTER, 1, "moved:1", List.of("moved:1", "host3:1"))));
    assertFalse(accepts(node(CLUSTER, 1, "moved:1", List.of("moved:1", "unknown:1", "host3:1"))));
  }

  @Test
  void an_unknown_registration_reveals_a_clone_only_if_the_local_metadata_covers_its_offset() {
    long nextOffset = cluster.image.nextOffset();

    assertTrue(accepts(restartedNode(nextOffset)));
    assertFalse(accepts(restartedNode(nextOffset - 1)));
  }

  @Test
  void a_new_node_rejects_a_cluster_that_lists_only_half_of_its_configured_voters() {
    self = node(/* clusterId= */ null, 4, "host4:1", List.of("host1:1", "host2:1"));

    assertFalse(accepts(node(CLUSTER, 1, "host1:1", List.of("host1:1"))));
    assertTrue(accepts(node(CLUSTER, 1, "host1:1", List.of("host1:1", "host2:1"))));
  }
}
