package io.tidemark.cluster.internal.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterMemberTest {
  private static final String ADDRESS = "10.0.0.1:25520";
  private static final long UID = 7;
  private static final ClusterMember REACHABLE = new ClusterMember(ADDRESS, UID, true);

  @Test
  void shards_may_move_while_all_members_are_reachable_and_unfenced() {
    assertThat(mayMove(REACHABLE, broker(1, ADDRESS, UID))).isTrue();
  }

  @Test
  void no_shard_moves_while_a_member_is_fenced_although_akka_still_considers_it_reachable() {
    assertThat(mayMove(REACHABLE, fenced(broker(1, ADDRESS, UID)))).isFalse();
  }

  @Test
  void no_shard_moves_while_a_crashed_member_has_a_registered_successor_at_its_address() {
    assertThat(mayMove(REACHABLE, broker(1, ADDRESS, UID + 1))).isFalse();
  }

  @Test
  void no_shard_moves_while_an_unfenced_member_is_unreachable() {
    assertThat(mayMove(new ClusterMember(ADDRESS, UID, false), broker(1, ADDRESS, UID))).isFalse();
  }

  @Test
  void neither_a_member_without_a_node_nor_a_fenced_broker_that_has_left_prevents_a_move() {
    assertThat(mayMove(REACHABLE, fenced(broker(2, "10.0.0.2:25520", UID + 1)))).isTrue();
  }

  @Test
  void a_fenced_broker_whose_address_another_broker_has_taken_does_not_prevent_a_move() {
    assertThat(mayMove(REACHABLE, fenced(broker(1, ADDRESS, UID + 1)), broker(2, ADDRESS, UID)))
        .isTrue();
  }

  private static boolean mayMove(ClusterMember member, RegisteredBroker... brokers) {
    ClusterMember withoutNode = new ClusterMember("10.0.0.9:25520", 9, true);
    return ClusterMember.allCanConfirmHandoff(List.of(withoutNode, member), List.of(brokers));
  }

  private static RegisteredBroker fenced(RegisteredBroker broker) {
    return broker.asFenced(/* sessionExpired= */ false);
  }

  private static RegisteredBroker broker(int id, String address, long uid) {
    UUID uuid = new UUID(0, uid);
    return new RegisteredBroker(
        id, id, uuid, uuid, address, 0, "", 0, false, false, false, false, "", 0, false, false,
        false);
  }
}
