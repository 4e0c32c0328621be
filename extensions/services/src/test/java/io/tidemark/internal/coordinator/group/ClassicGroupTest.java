package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.RemoveMember;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Joined;
import io.tidemark.internal.protocol.group.GroupResponse.Synced;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClassicGroupTest {
  private static final int SESSION_MS = 10_000;
  private static final int REBALANCE_MS = 15_000;
  private static final String A = ClassicMemberIds.newMemberId("worker", new UUID(0, 1), null);
  private static final String B = ClassicMemberIds.newMemberId("worker", new UUID(0, 2), "b");
  private static final String C = ClassicMemberIds.newMemberId("worker", new UUID(0, 3), null);

  private final CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(1);

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private long join(String id, boolean isNew, String... protocols) {
    var offered =
        Stream.of(protocols).map(it -> new ClassicMembership.Protocol(it, bytes(id))).toList();
    return coordinator.send(
        new JoinGroup(
            GROUP,
            isNew,
            "connect",
            new ClassicMembership(id, "worker", "host", SESSION_MS, REBALANCE_MS, offered)));
  }

  private long sync(String id, int generation) {
    return coordinator.send(
        new SyncGroup(GROUP, id, generation, Map.of(A, bytes("left"), B, bytes("right"))));
  }

  private GroupResponse reply(long token) {
    return coordinator.replies.get(token);
  }

  private ErrorCode heartbeat(String id, int generation) {
    return coordinator.request(new ClassicHeartbeat(GROUP, id, generation)).error();
  }

  private ErrorCode commit(String id, int generation) {
    return coordinator
        .request(GroupRequest.CommitOffsets.ofKafka(GROUP, id, generation, List.of()))
        .error();
  }

  private Joined joinBoth() {
    join(A, true, "new", "old");
    join(B, true, "old");
    return (Joined) reply(join(A, false, "new", "old"));
  }

  private void stabilize() {
    sync(A, joinBoth().generation());
  }

  @Test
  void members_get_the_assignment_of_their_leader_when_it_is_committed() {
    assertEquals(
        new Joined(ErrorCode.NONE, 2, "old", A, Map.of(A, bytes(A), B, bytes(B)), false),
        joinBoth());
    long follower = sync(B, 2);
    coordinator.pauseLogCommits();
    sync(A, 2);
    assertNull(reply(follower));
    coordinator.commitPendingWrite();
    assertEquals(new Synced(ErrorCode.NONE, bytes("right")), reply(follower));
  }

  @Test
  void a_stable_group_keeps_its_generation_and_assignments_after_a_coordinator_failover() {
    stabilize();
    coordinator.failOver(2);
    coordinator.advanceMillis(SESSION_MS - 1);
    assertEquals(ErrorCode.NONE, heartbeat(A, 2));
    assertEquals(new Synced(ErrorCode.NONE, bytes("right")), reply(sync(B, 2)));
  }

  @Test
  void a_rebalance_interrupted_by_a_coordinator_failover_is_repeated_in_a_newer_generation() {
    joinBoth();
    coordinator.failOver(2);
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, reply(sync(A, 2)).error());
    join(A, false, "old");
    assertEquals(3, ((Joined) reply(join(B, false, "old"))).generation());
  }

  @Test
  void offset_commits_are_rejected_from_non_members_from_old_generations_and_before_sync_group() {
    joinBoth();
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, commit(A, 2));
    sync(A, 2);
    join(C, true, "old");
    assertEquals(ErrorCode.NONE, commit(A, 2));
    assertEquals(ErrorCode.ILLEGAL_GENERATION, commit(A, 1));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit("", 0));
  }

  @Test
  void a_group_leader_whose_session_expires_before_sync_group_is_replaced() {
    joinBoth();
    long follower = sync(B, 2);
    coordinator.advanceMillis(SESSION_MS);
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, reply(follower).error());
    assertEquals(B, ((Joined) reply(join(B, false, "old"))).leaderId());
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, reply(join(A, false, "old")).error());
  }

  @Test
  void heartbeats_do_not_delay_a_rebalance_beyond_its_timeout() {
    stabilize();
    long leader = join(A, false, "old");
    coordinator.advanceMillis(REBALANCE_MS / 2);
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, heartbeat(B, 2));
    coordinator.advanceMillis(REBALANCE_MS / 2);
    assertEquals(Set.of(A), ((Joined) reply(leader)).members().keySet());
  }

  @Test
  void a_static_member_restarts_without_a_rebalance_and_fences_its_predecessor() {
    stabilize();
    String restarted = ClassicMemberIds.newMemberId("worker", new UUID(0, 4), "b");
    join(restarted, true, "old");
    coordinator.failOver(2);
    assertEquals(new Synced(ErrorCode.NONE, bytes("right")), reply(sync(restarted, 2)));
    assertEquals(ErrorCode.FENCED_INSTANCE_ID, commit(B, 2));
    assertEquals(
        ErrorCode.FENCED_INSTANCE_ID, coordinator.request(new RemoveMember(GROUP, B)).error());
    assertEquals(ErrorCode.NONE, heartbeat(A, 2));
  }

  @Test
  void a_member_with_an_incompatible_protocol_can_join_only_when_the_group_is_empty() {
    stabilize();
    assertEquals(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, reply(join(C, true, "new")).error());
    assertEquals(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, coordinator.join("native").error());
    coordinator.request(new RemoveMember(GROUP, A));
    coordinator.request(new RemoveMember(GROUP, ClassicMemberIds.ofInstance("b")));
    assertEquals(ErrorCode.NONE, coordinator.join("native").error());
    coordinator.failOver(2);
    assertEquals(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, reply(join(C, true, "old")).error());
  }
}
