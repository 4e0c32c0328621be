package io.tidemark.kafka.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.GroupResponse.Assigned;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GroupMemberTest {
  private static final PartitionId ONE = new PartitionId(new UUID(1, 1), 1);
  private static final PartitionId TWO = new PartitionId(new UUID(1, 1), 2);

  private static GroupMember member(PartitionId... owned) {
    return new GroupMember(
        "group", "id", "id", 10_000, new Subscription(List.of("orders"), Set.of(owned)));
  }

  private static Assigned assigned(long version, PartitionId... partitions) {
    List<AssignedPartition> all =
        Stream.of(partitions).map(it -> new AssignedPartition(it, "orders", -1, -1)).toList();
    return new Assigned(ErrorCode.NONE, 3, version, all, true);
  }

  @Test
  void an_eager_consumer_releases_partitions_that_are_not_assigned_to_it_again() {
    GroupMember member = member();

    member.take(assigned(5, ONE));

    assertEquals(List.of(ONE), member.heartbeat().held());
    assertEquals(5, member.heartbeat().version());
    assertFalse(member.hasToRevoke());
  }

  @Test
  void a_cooperative_consumer_keeps_a_partition_until_it_rejoins_without_it() {
    GroupMember member = member(ONE, TWO);

    member.take(assigned(5, ONE));

    assertEquals(Set.of(ONE, TWO), Set.copyOf(member.heartbeat().held()));
    assertTrue(member.hasToRevoke());
  }

  @Test
  void a_consumer_keeps_its_assignment_until_it_rejoins() {
    GroupMember member = member();
    member.take(assigned(5, ONE, TWO));

    assertTrue(member.applyAssignment(assigned(6, ONE)));

    assertEquals(Set.of(ONE, TWO), Set.copyOf(member.heartbeat().held()));
    assertEquals(5, member.heartbeat().version());
    assertTrue(member.applyAssignment(assigned(6, ONE)), "it is notified again until it joins");
  }

  @Test
  void a_generation_change_alone_does_not_make_the_consumer_rejoin() {
    GroupMember member = member();
    member.take(assigned(5, ONE));
    int reported = member.reportGeneration();

    assertFalse(
        member.applyAssignment(new Assigned(ErrorCode.ILLEGAL_GENERATION, 4, 5, null, true)));

    assertTrue(member.isOf(reported));
    assertEquals(4, member.heartbeat().generation());
    assertEquals(4, member.commit(List.of(), 1).generation());
  }
}
