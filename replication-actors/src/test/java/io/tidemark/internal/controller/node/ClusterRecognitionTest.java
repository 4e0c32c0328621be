package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddClusterMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.ClaimRecognition;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveClusterMembers;
import io.tidemark.internal.protocol.metadata.MetadataRecord.RecognizedClusterChanged;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The first process of broker 2 has the UID 21, and its second process has the UID 22. */
class ClusterRecognitionTest {
  private static final long DOWNING_MS = 30_000;

  private final ControllerFixture controller = ControllerFixture.withBrokers();

  @BeforeEach
  void startThreeBrokers() {
    restart(11, 21, 31);
  }

  private void restart(int... uids) {
    for (int uid : uids) {
      controller.restartCleanly(uid / 10, uid);
    }
  }

  private RecognizedCluster cluster() {
    return controller.image.nodes().recognizedCluster();
  }

  private void claim(long uid, Long... refusing) {
    controller.request(
        new ClaimRecognition(
            uid,
            cluster().epoch(),
            /* hasJoined= */ false,
            List.of(refusing),
            DOWNING_MS,
            /* hasFastFailover= */ false));
  }

  private void claimWithFastFailover(long uid) {
    controller.request(
        new ClaimRecognition(
            uid,
            cluster().epoch(),
            /* hasJoined= */ false,
            /* refusingConnections= */ List.of(),
            DOWNING_MS,
            /* hasFastFailover= */ true));
  }

  private void claimAsMemberOfAnotherCluster(long uid, long knownEpoch) {
    controller.request(
        new ClaimRecognition(
            uid,
            knownEpoch,
            /* hasJoined= */ true,
            /* refusingConnections= */ List.of(),
            DOWNING_MS,
            /* hasFastFailover= */ false));
  }

  private void formClusterOfThree() {
    claim(11);
    controller.request(new AddClusterMember(21, 11));
    controller.request(new AddClusterMember(31, 21));
    assertEquals(List.of(11L, 21L, 31L), cluster().members());
  }

  private boolean getsLease(int brokerId) {
    var incarnation = controller.image.brokers().get(brokerId).incarnation();
    return controller.errorOf(new ConfirmSession(brokerId, incarnation)) == ErrorCode.NONE;
  }

  @Test
  void only_the_first_claim_succeeds_and_only_its_cluster_gets_leases() {
    assertFalse(getsLease(1));

    claim(11);
    claim(21);

    assertEquals(new RecognizedCluster(1, List.of(11L), List.of(), false), cluster());
    assertTrue(getsLease(1));
    assertFalse(getsLease(2));
  }

  @Test
  void a_process_that_is_not_registered_is_neither_recognized_nor_added() {
    claim(99);
    assertEquals(RecognizedCluster.NONE, cluster());

    claim(11);
    controller.request(new AddClusterMember(99, 11));
    assertEquals(List.of(11L), cluster().members());
  }

  @Test
  void a_member_of_a_second_cluster_is_excluded_and_can_neither_join_nor_add_members() {
    claim(11);

    claimAsMemberOfAnotherCluster(21, 1);
    controller.request(new AddClusterMember(31, 21));
    controller.request(new AddClusterMember(21, 11));

    assertEquals(new RecognizedCluster(1, List.of(11L), List.of(21L), false), cluster());
  }

  @Test
  void a_claim_that_was_made_without_knowing_the_recognized_cluster_excludes_nobody() {
    claim(11);

    claimAsMemberOfAnotherCluster(21, 0);

    assertEquals(List.of(), cluster().excluded());
  }

  @Test
  void an_unreachable_founding_member_is_replaced_only_after_the_downing_time() {
    claim(11);
    controller.failOver();

    controller.run(29 * SECOND, 2, 3);
    claimWithFastFailover(21);
    claimAsMemberOfAnotherCluster(31, 1);
    assertEquals(new RecognizedCluster(1, List.of(11L), List.of(), false), cluster());

    controller.run(2 * SECOND, 2, 3);
    claim(21);
    assertEquals(new RecognizedCluster(2, List.of(21L), List.of(11L), true), cluster());
    controller.heartbeat(1);
    assertFalse(getsLease(1));
  }

  @Test
  void a_founder_whose_host_refuses_connections_is_replaced_when_its_heartbeats_stop() {
    claim(11);
    controller.failOver();
    claim(21, 11L);
    controller.run(3 * SECOND, 1, 2, 3);
    claim(21, 11L);
    assertEquals(List.of(11L), cluster().members());

    controller.run(3 * SECOND, 2, 3);
    claim(21, 11L);

    assertEquals(List.of(21L), cluster().members());
  }

  @Test
  void a_member_that_shuts_down_delays_a_new_cluster_only_until_its_session_expires() {
    claim(11);
    controller.requestShutdown(1);
    claim(21);
    assertEquals(List.of(11L), cluster().members());

    controller.run(3 * SECOND, 2, 3);
    claim(21);

    assertEquals(List.of(21L), cluster().members());
  }

  @Test
  void after_a_restart_of_all_nodes_a_new_cluster_is_recognized_without_waiting() {
    formClusterOfThree();
    controller.failOver();
    restart(12, 22, 32);

    claim(22);

    assertEquals(new RecognizedCluster(2, List.of(22L), List.of(), true), cluster());
  }

  @Test
  void a_new_cluster_gets_no_lease_until_the_last_lease_of_the_old_one_has_expired() {
    formClusterOfThree();
    controller.run(5 * SECOND, 1, 2, 3);
    assertTrue(getsLease(3));
    restart(12, 22, 32);
    claim(12);

    controller.run(2 * SECOND, 1, 2, 3);
    assertFalse(getsLease(1));
    controller.run(/* nanos= */ 1, /* running...= */ 1, 2, 3);
    assertTrue(getsLease(1));

    controller.failOver();
    assertTrue(getsLease(1), "later controllers need not wait again");
  }

  @Test
  void a_new_controller_assumes_that_its_predecessor_has_just_granted_a_lease() {
    formClusterOfThree();
    controller.run(5 * SECOND, 1, 2, 3);
    restart(12, 22, 32);
    claim(12);
    controller.failOver();

    assertFalse(getsLease(1));
    controller.run(2 * SECOND + 1, 1, 2, 3);
    assertTrue(getsLease(1));
  }

  @Test
  void one_running_member_keeps_the_cluster_alive_while_all_others_restart() {
    formClusterOfThree();
    controller.failOver();
    restart(12, 22);

    controller.run(60 * SECOND, 1, 2, 3);
    claimWithFastFailover(12);
    controller.request(new AddClusterMember(12, 31));

    assertEquals(new RecognizedCluster(1, List.of(31L, 12L), List.of(), false), cluster());
  }

  @Test
  void a_paused_minority_is_excluded_at_session_expiry_only_with_fast_failover() {
    formClusterOfThree();
    restart(12, 22);
    claimWithFastFailover(12);
    controller.run(3 * SECOND, 1, 2);
    claim(12);
    assertEquals(1, cluster().epoch());

    claimWithFastFailover(12);

    assertEquals(new RecognizedCluster(2, List.of(12L), List.of(31L), true), cluster());
  }

  @Test
  void a_fenced_majority_is_not_replaced_before_the_downing_time_even_with_fast_failover() {
    formClusterOfThree();
    restart(12);
    controller.run(29 * SECOND, 1);

    claimWithFastFailover(12);

    assertEquals(1, cluster().epoch());
  }

  @Test
  void if_two_sides_of_a_network_partition_remove_each_other_only_the_first_removal_is_accepted() {
    formClusterOfThree();

    controller.request(new RemoveClusterMembers(11, List.of(31L)));
    controller.request(new RemoveClusterMembers(31, List.of(11L, 21L)));

    assertEquals(new RecognizedCluster(1, List.of(11L, 21L), List.of(31L), false), cluster());
    assertFalse(getsLease(3));
  }

  @Test
  void
      a_forced_recovery_clears_the_recognized_members_and_a_snapshot_keeps_members_recognized_later() {
    formClusterOfThree();

    MetadataImage recovered = ForcedQuorumRecovery.recover(controller.image, List.of(), 1);
    assertEquals(List.of(), recovered.nodes().recognizedCluster().members());

    MetadataImage later =
        recovered.apply(recovered.nextOffset(), new RecognizedClusterChanged(cluster()));
    MetadataImage loaded = MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(later), 99);
    assertEquals(cluster(), loaded.nodes().recognizedCluster());
  }

  @Test
  void a_heartbeat_that_was_queued_during_a_pause_of_the_controller_gets_no_claimant_excluded() {
    formClusterOfThree();
    restart(12);
    controller.pause(10 * SECOND);
    controller.heartbeat(2);

    claimAsMemberOfAnotherCluster(12, cluster().epoch());

    assertEquals(List.of(), cluster().excluded());

    controller.run(SECOND / 2, 2);
    claimAsMemberOfAnotherCluster(12, cluster().epoch());

    assertEquals(List.of(12L), cluster().excluded());
  }
}
