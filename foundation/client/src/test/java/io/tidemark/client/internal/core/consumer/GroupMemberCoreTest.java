package io.tidemark.client.internal.core.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Committed;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Left;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Lost;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Rejected;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Revoke;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Send;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect.Start;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupMemberCoreTest {
  private static final long MS = 1_000_000;
  private static final PartitionId P0 = new PartitionId(new UUID(7, 7), 0);
  private static final PartitionId P1 = new PartitionId(new UUID(7, 7), 1);

  /** Confirms the assignment of generation 2, while partitions are still moving between members. */
private static final Assigned STILL_REBALANCING = new Assigned(ErrorCode.NONE, /* generation= */ 2, /* version= */ 11, /* partitions= */ null, /* settled= */ false);

private final GroupMemberCore member =
      new GroupMemberCore(
          settings("a", List.of("orders")));
  private final List<GroupMemberEffect> effects = new ArrayList<>();
  private long now;

  private static GroupMemberSettings settings(String memberId, List<String> topics) { return new GroupMemberSettings("billing", memberId, topics, /* heartbeatIntervalMs= */ 1_000, /* sessionTimeoutMs= */ 10_000, /* drainTimeoutMs= */ 5_000, /* commitTimeoutMs= */ 60_000); }

private void did(List<GroupMemberEffect> more) {
    effects.addAll(more);
  }

  private void pass(long ms) {
    now += ms * MS;
    did(member.timePassed(now));
  }

  /** The last request of that kind that was sent. */
  private Send sent(Class<? extends GroupRequest> kind) {
    Send last = null;
    for (GroupMemberEffect effect : effects) {
      last = effect instanceof Send send && kind.isInstance(send.request()) ? send : last;
    }
    return last;
  }

  private Heartbeat heartbeat() {
    return (Heartbeat) sent(Heartbeat.class).request();
  }

  private void answerHeartbeat(GroupResponse response) {
    did(member.answered(sent(Heartbeat.class).requestId(), response, now));
  }

  private void answerCommit(GroupResponse response) {
    did(member.answered(sent(CommitOffsets.class).requestId(), response, now));
  }

  private static Assigned assigned(int generation, long version, PartitionId... partitions) {
    List<AssignedPartition> all = new ArrayList<>();
    for (PartitionId partition : partitions) {
      all.add(new AssignedPartition(partition, "orders", 5, 2));
    }
    return new Assigned(ErrorCode.NONE, generation, version, all, /* settled= */ true);
  }

  private void commit(long token, PartitionId partition, long offset) {
    did(member.commit(token, List.of(new CommittedOffset(partition, offset, 2)), now));
  }

  private void joined(PartitionId... partitions) {
    did(member.timePassed(now));
    did(member.coordinatorFound(1, 3, now));
    answerHeartbeat(assigned(1, 10, partitions));
  }

  @Test
  void a_member_finds_its_coordinator_joins_and_reads_its_assigned_partitions() {
    did(member.timePassed(now));
    assertEquals(List.of(new GroupMemberEffect.FindCoordinator()), effects);

    did(member.coordinatorFound(2, 3, now));
    assertEquals(Heartbeat.JOIN, heartbeat().generation());
    assertEquals(2, sent(Heartbeat.class).broker());
    answerHeartbeat(assigned(4, 10, P0));

    assertTrue(effects.contains(new Start(new AssignedPartition(P0, "orders", 5, 2))));
    assertEquals(4, heartbeat().generation());
    assertEquals(10, heartbeat().version());
    assertEquals(List.of(P0), heartbeat().held());
  }

  @Test
  void a_member_holds_a_revoked_partition_until_its_consumed_offsets_are_committed() {
    joined(P0, P1);
    answerHeartbeat(assigned(2, 11, P0));
    assertTrue(effects.contains(new Revoke(P1)));
    did(member.stopped(P1, new CommittedOffset(P1, 9, 2), now));
    assertEquals(Set.of(P0, P1), Set.copyOf(heartbeat().held()));

    commit(1, P1, 9);
    answerHeartbeat(STILL_REBALANCING);
    answerCommit(new Done(ErrorCode.NONE));

    assertTrue(effects.contains(new Committed(1)));
    assertEquals(List.of(P0), heartbeat().held());
  }

  @Test
  void a_member_waits_for_commits_no_longer_than_the_drain_timeout() {
    joined(P0, P1);
    answerHeartbeat(assigned(2, 11, P0));
    did(member.stopped(P1, new CommittedOffset(P1, 9, 2), now));
    answerHeartbeat(STILL_REBALANCING);

    pass(4_900);
    assertTrue(heartbeat().held().contains(P1));
    answerHeartbeat(STILL_REBALANCING);
    pass(200);

    assertEquals(List.of(P0), heartbeat().held());
  }

  @Test
  void a_member_never_releases_a_partition_that_is_still_being_read() {
    joined(P0, P1);
    answerHeartbeat(assigned(2, 11, P0));
    answerHeartbeat(STILL_REBALANCING);

    pass(20_000);

    assertTrue(heartbeat().held().contains(P1));
  }

  @Test
  void an_unknown_member_loses_its_partitions_and_rejoins() {
    joined(P0);
    commit(1, P0, 8);

    answerHeartbeat(new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "who?"));

    assertTrue(effects.contains(new Lost(P0)));
    assertTrue(effects.contains(new Committed(1)), "the next owner reads it again");
    assertEquals(Heartbeat.JOIN, heartbeat().generation());
    assertEquals(List.of(), heartbeat().held());
  }

  @Test
  void a_fenced_commit_is_sent_again_in_the_new_generation() {
    joined(P0);
    commit(1, P0, 8);
    answerHeartbeat(new Assigned(ErrorCode.NONE, /* generation= */ 1, /* version= */ 10, /* partitions= */ null, /* settled= */ true));

    answerCommit(new Failed(ErrorCode.ILLEGAL_GENERATION, "old"));
    answerHeartbeat(new Assigned(ErrorCode.ILLEGAL_GENERATION, /* generation= */ 2, /* version= */ 10, /* partitions= */ null, /* settled= */ true));
    pass(150);

    CommitOffsets again = (CommitOffsets) sent(CommitOffsets.class).request();
    assertEquals(2, again.generation());
    assertEquals(List.of(new CommittedOffset(P0, 8, 2)), again.offsets());
    answerCommit(new Done(ErrorCode.NONE));
    assertTrue(effects.contains(new Committed(1)));
  }

  @Test
  void an_in_flight_commit_is_not_retried_after_its_partition_was_revoked_and_assigned_again() {
    joined(P0);
    commit(1, P0, 8);
    answerHeartbeat(assigned(2, 11));
    did(member.stopped(P0, new CommittedOffset(P0, 9, 2), now));
    answerHeartbeat(STILL_REBALANCING);
    pass(1_900);
    for (int i = 0; i < 4; i++) {
      pass(1_000);
      answerHeartbeat(STILL_REBALANCING);
    }
    assertEquals(List.of(), heartbeat().held());
    int before = effects.size();

    pass(1_000);
    answerHeartbeat(assigned(3, 12, P0));
    did(member.coordinatorFound(2, 9, now));

    assertEquals(Set.of(P0), member.reading());
    assertFalse(
        effects.subList(before, effects.size()).stream()
            .anyMatch(it -> it instanceof Send send && send.request() instanceof CommitOffsets),
        effects::toString);
  }

  @Test
  void a_commit_from_before_a_reassignment_does_not_rewind_the_group_offset() {
    joined(P0);
    answerHeartbeat(new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "who?"));
    List<AssignedPartition> further = List.of(new AssignedPartition(P0, "orders", 20, 2));
    answerHeartbeat(new Assigned(ErrorCode.NONE, /* generation= */ 3, /* version= */ 20, further, /* settled= */ true));

    commit(1, P0, 8);

    assertTrue(effects.contains(new Committed(1)));
    assertEquals(null, sent(CommitOffsets.class));
    commit(2, P0, 21);
    CommitOffsets sent = (CommitOffsets) sent(CommitOffsets.class).request();
    assertEquals(List.of(new CommittedOffset(P0, 21, 2)), sent.offsets());
  }

  @Test
  void commits_made_while_a_commit_is_in_flight_are_merged_into_one_request() {
    joined(P0, P1);
    commit(1, P0, 6);
    Send first = sent(CommitOffsets.class);
    commit(2, P0, 7);
    commit(3, P1, 9);
    commit(4, P0, 8);
    assertEquals(first, sent(CommitOffsets.class));

    answerCommit(new Done(ErrorCode.NONE));

    CommitOffsets next = (CommitOffsets) sent(CommitOffsets.class).request();
    assertEquals(
        Set.of(new CommittedOffset(P0, 8, 2), new CommittedOffset(P1, 9, 2)),
        Set.copyOf(next.offsets()));
  }

  @Test
  void a_commit_goes_to_the_new_coordinator_when_the_old_one_does_not_answer() {
    joined(P0);
    commit(1, P0, 8);

    did(member.coordinatorFound(3, 4, now));

    assertEquals(3, sent(CommitOffsets.class).broker());
    did(member.coordinatorFound(1, 3, now));
    assertEquals(3, sent(CommitOffsets.class).broker(), "old news");
  }

  @Test
  void a_commit_that_no_coordinator_accepts_eventually_fails() {
    joined(P0);
    commit(1, P0, 8);

    pass(59_000);
    assertFalse(effects.stream().anyMatch(GroupMemberEffect.CommitFailed.class::isInstance));
    pass(1_000);

    assertTrue(effects.stream().anyMatch(GroupMemberEffect.CommitFailed.class::isInstance));
  }

  @Test
  void a_response_from_a_replaced_coordinator_is_ignored() {
    joined(P0);
    answerHeartbeat(assigned(5, 20, P0, P1));

    answerHeartbeat(assigned(4, 19, P1));

    assertEquals(5, member.generation());
    assertFalse(effects.contains(new Revoke(P0)));
  }

  @Test
  void a_member_leaves_after_all_consumed_offsets_are_committed() {
    joined(P0);
    did(member.leave(now));
    assertTrue(effects.contains(new Revoke(P0)));
    did(member.stopped(P0, new CommittedOffset(P0, 9, 2), now));
    commit(1, P0, 9);
    assertEquals(null, sent(Leave.class));

    answerCommit(new Done(ErrorCode.NONE));
    did(member.answered(sent(Leave.class).requestId(), new Done(ErrorCode.NONE), now));

    assertEquals(new Left(), effects.get(effects.size() - 1));
  }

  @Test
  void an_unanswered_leave_request_is_resent_to_the_new_coordinator() {
    joined();
    did(member.leave(now));
    effects.clear();

    pass(6_000);
    assertTrue(effects.contains(new GroupMemberEffect.FindCoordinator()));
    did(member.coordinatorFound(2, 4, now));

    assertFalse(effects.contains(new Left()));
    assertEquals(2, sent(Leave.class).broker());
  }

  @Test
  void a_leave_request_is_retried_until_the_coordinator_has_loaded_the_group() {
    joined();
    did(member.leave(now));
    long id = sent(Leave.class).requestId();
    effects.clear();

    did(member.answered(id, new Failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "loads"), now));
    pass(100);
    assertFalse(effects.contains(new Left()));
    did(member.answered(sent(Leave.class).requestId(), new Done(ErrorCode.NONE), now));

    assertTrue(effects.contains(new Left()));
  }

  @Test
  void a_member_stops_after_a_timeout_if_its_leave_request_gets_no_response() {
    joined();
    did(member.leave(now));

    pass(8_000);

    assertTrue(effects.contains(new Left()));
  }

  @Test
  void a_member_stops_when_the_group_rejects_it() {
    did(member.coordinatorFound(1, 3, now));

    answerHeartbeat(new Failed(ErrorCode.GROUP_MAX_SIZE_REACHED, "full"));

    assertTrue(effects.contains(new Rejected(ErrorCode.GROUP_MAX_SIZE_REACHED, "full")));
    assertEquals(new Left(), effects.get(effects.size() - 1));
  }

  @Test
  void a_rejected_commit_from_outside_the_group_reports_the_reason() {
    GroupMemberCore alone =
        new GroupMemberCore(
            settings(/* memberId= */ "", /* topics= */ List.of()));
    did(alone.coordinatorFound(1, 3, now));
    did(alone.commit(7, List.of(new CommittedOffset(P0, 5, 2)), now));

    did(
        alone.answered(
            sent(CommitOffsets.class).requestId(),
            new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "it has members"),
            now));

    assertTrue(
        effects.contains(
            new GroupMemberEffect.CommitFailed(7, ErrorCode.UNKNOWN_MEMBER_ID, "it has members")));
    effects.clear();
    did(alone.timePassed(now + 1_000 * MS));
    assertEquals(List.of(), effects);
  }

  @Test
  void a_commit_timeout_reports_the_last_coordinator_error() {
    joined(P0);
    commit(1, P0, 9);
    answerCommit(new Failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "it reads its log"));

    pass(60_001);

    assertEquals(
        "the group's coordinator did not accept the commit within 60000 ms: broker 1 answered: it reads its log",
        effects.stream()
            .filter(GroupMemberEffect.CommitFailed.class::isInstance)
            .map(it -> ((GroupMemberEffect.CommitFailed) it).reason())
            .findFirst()
            .orElseThrow());
  }

  @Test
  void offsets_read_after_an_unclean_election_are_committed_although_they_are_lower() {
    joined(P0);
    did(member.commit(1, List.of(new CommittedOffset(P0, 3, 3)), now));

    assertFalse(effects.contains(new Committed(1)), "the group is at 5 of epoch 2");
    CommitOffsets sent = (CommitOffsets) sent(CommitOffsets.class).request();
    assertEquals(List.of(new CommittedOffset(P0, 3, 3)), sent.offsets());

    answerCommit(new Done(ErrorCode.NONE));
    commit(2, P0, 9);
    assertTrue(effects.contains(new Committed(2)), "it was read before the election");
  }

  @Test
  void a_partition_is_held_until_offsets_read_after_an_unclean_election_are_committed() {
    joined(P0, P1);
    answerHeartbeat(assigned(2, 11, P0));
    did(member.stopped(P1, new CommittedOffset(P1, 4, 3), now));
    answerHeartbeat(STILL_REBALANCING);
    pass(1_000);

    assertTrue(heartbeat().held().contains(P1), "the group is at 5 of epoch 2, and not at 4 of 3");
  }

  @Test
  void join_and_commit_responses_that_arrive_after_the_requests_were_retried_are_accepted() {
    did(member.coordinatorFound(1, 3, now));
    long join = sent(Heartbeat.class).requestId();
    pass(2_500);
    pass(2_500);
    did(member.answered(join, assigned(1, 10, P0), now));
    assertEquals(Set.of(P0), member.reading());

    commit(7, P0, 9);
    long commit = sent(CommitOffsets.class).requestId();
    pass(2_500);
    pass(2_500);
    did(member.answered(commit, new Done(ErrorCode.NONE), now));
    assertTrue(effects.contains(new GroupMemberEffect.Committed(7)));
  }

  @Test
  void a_member_looks_for_a_new_coordinator_long_before_its_heartbeat_times_out() {
    joined(P0);
    effects.clear();
    pass(150);
    assertEquals(List.of(), effects);

    pass(50);

    assertEquals(List.of(new GroupMemberEffect.FindCoordinator()), effects);
  }

  @Test
  void a_member_whose_system_stops_leaves_before_its_drain_timeout() {
    joined(P0);
    member.endDrainsAt(2_000 * MS);
    did(member.leave(now));
    did(member.stopped(P0, new CommittedOffset(P0, 9, 2), now));
    pass(1_999);
    assertEquals(null, sent(Leave.class));

    pass(1);

    assertEquals(new Leave("billing", "a"), sent(Leave.class).request());
  }
}
