package io.tidemark.internal.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Node 2 checks its peers. Its cluster runs at a1, a2 and a3, and has seen node 1's log at offset
 * 100.
 */
class ClusterIdentityCheckTest {
  private static final UUID OWN = new UUID(1, 1);
  private static final UUID OTHER = new UUID(2, 2);
  private static final List<String> HOME = List.of("a1", "a2", "a3");

  private NodeIdentity self =
      node(OWN, /* generation= */ 0, /* id= */ 2, "a2", HOME, /* end= */ 100);
  private MetadataImage image = MetadataImage.EMPTY;
  private Map<Integer, String> metAt = Map.of();
  private boolean works;
  private boolean isVouched;

  ClusterIdentityCheckTest() {
    for (int id = 1; id <= 3; id++) {
      apply(registered(id, new UUID(9, id), "a" + id));
    }
    apply(io.tidemark.internal.metadata.NodesImage.toDirectoriesSeen(Map.of(new UUID(9, 1), 100L)));
  }

  private static MetadataRecord registered(int id, UUID directory, String address) {
    return new MetadataRecord.BrokerRegistered(
        id,
        /* incarnation= */ OWN,
        directory,
        address,
        /* livenessPort= */ 0,
        /* rack= */ "",
        /* maxMessageBytes= */ 1,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* version= */ "",
        /* minLevel= */ 1,
        /* maxLevel= */ 1);
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private static NodeIdentity node(
      UUID cluster, long generation, int id, String address, List<String> voters, long end) {
    return new NodeIdentity(
        cluster,
        generation,
        /* restoredFrom= */ null,
        id,
        new UUID(9, id),
        address,
        NodeIdentity.hashesOf(voters),
        end,
        /* registered= */ null);
  }

  private ClusterIdentityCheck check() {
    return new ClusterIdentityCheck(self, image, metAt, works, isVouched);
  }

  private boolean accepts(NodeIdentity peer) {
    return check().checkMember(peer, false).isEmpty();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a member with settings of long ago, 0, 1, a1, x1 x2 x3, 100, true",
    "a node that has moved, 0, 1, b1, b1 a2 a3, 100, true",
    "a new node that names one member, 0, 4, a4, a3, 0, true",
    "a survivor at its own address, 7, 1, a1, a1, 999, true",
    "a copy with voters of its own, 0, 1, b1, b1 b2 b3, 999, false",
    "a copy that names one reused address, 0, 1, b1, b1 b2 a3, 999, false",
    "a copy at a reused address, 0, 1, a3, a3, 999, false",
    "a copy with the original's settings, 0, 1, b1, a1 a2 a3, 99, false",
    "a copy of this node, 0, 2, b2, a1 a2 a3, 100, false",
    "a node that has joined a copy, 0, 4, b4, b1 b2 b3, 999, false",
    "a recovered copy, 7, 1, b1, b1, 999, false",
    "a recovered copy with the original's settings, 7, 1, b1, a1 a2 a3, 999, false",
    "a recovered copy at a reused address, 7, 1, a3, a1 a2 a3, 999, false"
  })
  void
      members_are_accepted_and_nodes_with_copied_directories_are_rejected_even_without_a_controller(
          String who,
          long generation,
          int id,
          String address,
          String voters,
          long end,
          boolean accepted) {
    assertEquals(
        accepted, accepts(node(OWN, generation, id, address, List.of(voters.split(" ")), end)));
    assertFalse(accepts(node(OTHER, generation, id, address, List.of(voters.split(" ")), end)));
  }

  @Test
  void
      a_force_recovered_node_at_a_new_address_is_accepted_if_the_local_settings_list_that_address() {
    self =
        node(
            OWN, /* generation= */ 0, /* id= */ 2, "a2", List.of("b1", "a2", "a3"), /* end= */ 100);

    assertTrue(
        accepts(node(OWN, /* generation= */ 7, /* id= */ 1, "b1", List.of("b1"), /* end= */ 999)));
  }

  @Test
  void
      a_node_without_metadata_rejects_a_moved_force_recovered_peer_that_the_local_settings_do_not_list() {
    image = MetadataImage.EMPTY;
    NodeIdentity moved =
        node(
            OWN, /* generation= */ 7, /* id= */ 1, "b1", List.of("b1", "a2", "a3"), /* end= */ 999);

    for (UUID cluster : new UUID[] {null, OWN}) {
      self = node(cluster, /* generation= */ 0, /* id= */ 2, "a2", HOME, /* end= */ 0);
      assertFalse(accepts(moved));
      assertTrue(
          accepts(node(OWN, /* generation= */ 7, /* id= */ 4, "a4", HOME, /* end= */ 999)),
          "a survivor that was no voter");
      self =
          node(
              cluster,
              /* generation= */ 0,
              /* id= */ 2,
              "a2",
              List.of("b1", "a2", "a3"),
              /* end= */ 0);
      assertTrue(accepts(moved));
    }
  }

  @Test
  void a_peer_of_another_generation_fails_the_check_for_non_quorum_connections() {
    assertTrue(
        check()
            .check(node(OWN, /* generation= */ 7, /* id= */ 1, "a1", HOME, /* end= */ 999))
            .isPresent());
  }

  @Test
  void
      a_voter_at_a_new_address_is_rejected_while_its_original_runs_unless_it_is_known_to_have_moved() {
    apply(new MetadataRecord.BrokerUnfenced(1, 0));
    works = true;
    NodeIdentity elsewhere =
        node(OWN, /* generation= */ 0, /* id= */ 1, "b1", HOME, /* end= */ 100);

    assertFalse(accepts(elsewhere));
    metAt = Map.of(1, "b1");
    assertTrue(accepts(elsewhere));
  }

  @Test
  void
      a_new_node_accepts_a_cluster_with_different_voter_settings_only_if_most_voters_vouch_for_it() {
    self = node(/* cluster= */ null, /* generation= */ 0, /* id= */ 2, "a2", HOME, /* end= */ 0);
    NodeIdentity atOneVoter =
        node(OTHER, /* generation= */ 0, /* id= */ 1, "a3", List.of("a3"), /* end= */ 100);

    assertTrue(accepts(node(OWN, /* generation= */ 0, /* id= */ 1, "a1", HOME, /* end= */ 100)));
    assertFalse(accepts(atOneVoter));
    isVouched = true;
    assertTrue(accepts(atOneVoter));
    assertFalse(
        accepts(
            node(
                OTHER,
                /* generation= */ 7,
                /* id= */ 1,
                "b1",
                List.of("b1", "a2", "b3"),
                /* end= */ 100)));
  }

  /** Node 1 has registered again at offset 4, with process 1. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the node itself, 4, 1, a1, 999, 999, true",
    "it has not read its registration yet, 0, 7, a1, 4, 100, true",
    "it has just moved here, 0, 7, b1, 4, 100, true",
    "the judge has missed a restart, 500, 7, a1, 999, 999, true",
    "a copy that ran at the same address, 3, 7, a1, 999, 999, false",
    "a copy that ran elsewhere and is ahead, 500, 7, b1, 999, 999, false",
    "a copy that ran elsewhere and is behind, 3, 7, b1, 4, 4, false"
  })
  void a_copied_directory_that_has_run_separately_is_rejected_even_at_the_address_of_the_original(
      String who, long epoch, long process, String ranAt, long until, long end, boolean accepted) {
    UUID directory = new UUID(9, 1);
    apply(registered(1, directory, "a1"));
    var last = new NodeIdentity.Registered(epoch, process, ranAt.hashCode(), until);

    assertEquals(
        accepted,
        accepts(
            new NodeIdentity(
                OWN,
                /* generation= */ 0,
                /* restoredFrom= */ null,
                /* id= */ 1,
                directory,
                "a1",
                self.voters(),
                end,
                last)));
  }
}
