package io.tidemark.cluster.internal.join;

import static io.tidemark.cluster.internal.join.ClusterJoinCore.JOIN_ATTEMPT_NANOS;
import static io.tidemark.cluster.internal.join.ClusterJoinCore.REPEAT_INTERVAL_NANOS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.BrokerRegistrations;
import io.tidemark.cluster.internal.join.ClusterJoinCore.Effect;
import io.tidemark.cluster.internal.join.ClusterJoinCore.Status;
import io.tidemark.cluster.internal.join.ClusterJoinCore.View;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddClusterMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.ClaimRecognition;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveClusterMembers;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The core belongs to broker 1. Each broker's UID is its ID, and its address is "node-ID". */
class ClusterJoinCoreTest {
  private static final long DOWNING_NANOS = SECONDS.toNanos(30);
  private static final View WANTS_TO_JOIN = new View(Status.WANTS_TO_JOIN, Set.of(), Set.of());

  private final ClusterJoinCore core =
      new ClusterJoinCore(new ClusterJoinCore.Setup(1, "node-1", DOWNING_NANOS, false));
  private MetadataImage metadata = MetadataImage.EMPTY;
  private Set<Integer> refusing = Set.of();
  private long now;

  @BeforeEach
  void registerThreeBrokers() {
    List.of(1, 2, 3).forEach(id -> register(id, id, "node-" + id));
  }

  private void register(int id, long uid, String address) {
    UUID incarnation = new UUID(0, uid);
    apply(BrokerRegistrations.of(id, incarnation, address));
  }

  private void apply(MetadataRecord record) {
    metadata = metadata.apply(metadata.nextOffset(), record);
  }

  private void recognize(List<Long> members, Long... excluded) {
    apply(
        new MetadataRecord.RecognizedClusterChanged(
            new RecognizedCluster(1, members, List.of(excluded), false)));
  }

  private List<Effect> decide(View view) {
    return core.decide(metadata, view, refusing, now);
  }

  private static View up(Long... members) {
    return new View(Status.UP, Set.of(members), Set.of(members));
  }

  private static Effect claim(long epoch, boolean hasJoined, Long... refusing) {
    return new Effect.SendToController(
        new ClaimRecognition(
            /* uid= */ 1,
            epoch,
            hasJoined,
            List.of(refusing),
            /* downingTimeMs= */ 30_000,
            /* hasFastFailover= */ false));
  }

  private static Effect removal(Long... removed) {
    return new Effect.SendToController(new RemoveClusterMembers(1, List.of(removed)));
  }

  @Test
  void a_node_forms_the_cluster_only_after_its_recognition_claim_is_committed() {
    assertEquals(List.of(claim(/* epoch= */ 0, /* hasJoined= */ false)), decide(WANTS_TO_JOIN));
    assertEquals(List.of(), decide(WANTS_TO_JOIN));
    now += 100 * DOWNING_NANOS;
    assertEquals(List.of(claim(/* epoch= */ 0, /* hasJoined= */ false)), decide(WANTS_TO_JOIN));

    recognize(List.of(1L));

    assertEquals(List.of(new Effect.Join("node-1")), decide(WANTS_TO_JOIN));
    assertEquals(List.of(), decide(up(1L)));
  }

  @Test
  void an_unregistered_node_neither_joins_nor_claims_recognition() {
    register(/* id= */ 1, /* uid= */ 99, "elsewhere");
    recognize(List.of(2L));

    assertEquals(List.of(), decide(WANTS_TO_JOIN));
    assertEquals(List.of(), decide(up(1L)));
  }

  @Test
  void
      a_node_tries_to_join_each_member_in_turn_so_that_any_member_can_down_its_previous_incarnation() {
    recognize(List.of(2L, 3L));

    assertEquals(new Effect.Join("node-2"), decide(WANTS_TO_JOIN).get(0));
    now += REPEAT_INTERVAL_NANOS;
    assertEquals(new Effect.Join("node-2"), decide(WANTS_TO_JOIN).get(0));
    now += JOIN_ATTEMPT_NANOS;
    assertEquals(new Effect.Join("node-3"), decide(WANTS_TO_JOIN).get(0));
  }

  @Test
  void a_node_does_not_join_a_fenced_member() {
    recognize(List.of(2L));
    apply(new MetadataRecord.BrokerFenced(2, metadata.brokers().get(2).epoch(), true));

    assertEquals(List.of(claim(/* epoch= */ 1, /* hasJoined= */ false)), decide(WANTS_TO_JOIN));
  }

  @Test
  void a_node_prefers_to_join_a_member_that_does_not_refuse_connections() {
    recognize(List.of(2L, 3L));
    refusing = Set.of(2);

    assertEquals(
        List.of(
            new Effect.Join("node-3"),
            claim(/* epoch= */ 1, /* hasJoined= */ false, /* refusing...= */ 2L)),
        decide(WANTS_TO_JOIN));
  }

  @Test
  void a_node_still_joins_if_a_firewall_rejects_the_data_port_of_every_member() {
    recognize(List.of(2L, 3L));
    refusing = Set.of(2, 3);

    assertEquals(new Effect.Join("node-2"), decide(WANTS_TO_JOIN).get(0));
  }

  @Test
  void a_node_does_not_form_a_cluster_by_joining_a_former_member_at_its_own_address() {
    register(/* id= */ 4, /* uid= */ 4, "node-1");
    recognize(List.of(4L));

    assertEquals(List.of(claim(/* epoch= */ 1, /* hasJoined= */ false)), decide(WANTS_TO_JOIN));
  }

  @Test
  void a_node_with_seed_nodes_claims_recognition_only_when_it_is_up() {
    recognize(List.of(3L));

    assertEquals(List.of(), decide(new View(Status.OUTSIDE, Set.of(), Set.of())));
    assertEquals(List.of(), decide(new View(Status.JOINING, Set.of(1L, 2L), Set.of(1L, 2L))));
    assertEquals(List.of(claim(/* epoch= */ 1, /* hasJoined= */ true)), decide(up(1L, 2L)));
  }

  @Test
  void a_node_that_is_welcomed_as_up_does_not_claim_recognition_before_it_sees_the_other_members() {
    recognize(List.of(3L));

    assertEquals(List.of(), decide(new View(Status.UP, Set.of(1L), Set.of())));
    assertEquals(
        List.of(new Effect.SendToController(new AddClusterMember(1, 3))), decide(up(1L, 3L)));
  }

  @Test
  void a_node_that_has_gossiped_with_a_recognized_member_asks_to_be_added() {
    recognize(List.of(3L));

    assertEquals(
        List.of(new Effect.SendToController(new AddClusterMember(1, 3))),
        decide(new View(Status.JOINING, Set.of(1L, 3L), Set.of(3L))));
  }

  @Test
  void
      a_node_claims_recognition_after_the_downing_time_if_a_listed_recognized_member_never_gossips() {
    recognize(List.of(3L));
    View view = new View(Status.UP, Set.of(1L, 3L), Set.of(1L));

    assertEquals(List.of(), decide(view));
    now += DOWNING_NANOS;
    assertEquals(List.of(claim(/* epoch= */ 1, /* hasJoined= */ true)), decide(view));
  }

  @Test
  void
      a_node_that_lost_contact_with_the_recognized_members_neither_asks_to_be_added_nor_claims_recognition() {
    decide(up(1L, 3L));
    now += DOWNING_NANOS;
    decide(up(1L, 3L));
    recognize(List.of(3L));

    assertEquals(List.of(), decide(new View(Status.UP, Set.of(1L, 3L), Set.of(1L))));
  }

  @Test
  void a_member_reports_removed_members_to_the_controller_but_not_members_that_it_has_never_seen() {
    recognize(List.of(1L, 2L, 3L));

    assertEquals(List.of(), decide(up(1L, 2L)));
    assertEquals(List.of(removal(2L)), decide(up(1L)));
  }

  @Test
  void
      a_downed_member_reports_only_its_own_removal_and_does_not_restart_when_it_is_then_excluded() {
    recognize(List.of(1L, 2L));
    decide(up(1L, 2L));
    View down = new View(Status.DOWN, Set.of(), Set.of());

    assertEquals(List.of(removal(1L)), decide(down));
    recognize(List.of(2L), 1L);
    assertEquals(List.of(), decide(down));
  }

  @Test
  void an_excluded_node_restarts_at_once_and_only_once() {
    recognize(List.of(2L), 1L);

    assertEquals(List.of(new Effect.Restart()), decide(up(1L)));
    now += DOWNING_NANOS;
    assertEquals(List.of(), decide(up(1L)));
  }
}
