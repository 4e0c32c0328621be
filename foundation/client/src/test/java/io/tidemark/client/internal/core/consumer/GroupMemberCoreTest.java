package io.tidemark.client.internal.core.consumer;

import static org.assertj.core.api.Assertions.assertThat;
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
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupMemberCoreTest {
  private static final long MS = 1_000_000;
  private static final PartitionId P0 = new PartitionId(new UUID(7, 7), 0);
  private static final PartitionId P1 = new PartitionId(new UUID(7, 7), 1);

  /** Confirms the assignment of generation 2, while partitions are still moving between members. */
  private static final Assigned STILL_REBALANCING =
      new Assigned(
          ErrorCode.NONE,
          /* generation= */ 2,
          /* version= */ 11,
          /* partitions= */ null,
          /* settled= */ false);

  private final GroupMemberCore member = new GroupMemberCore(settings("a", List.of("orders")));
  private final List<GroupMemberEffect> effects = new ArrayList<>();
  private long now;

  private static GroupMemberSettings settings(String memberId, List<String> topics) {
    return new GroupMemberSettings(
        "billing",
        memberId,
        topics,
        /* heartbeatIntervalMs= */ 1_000,
        /* sessionTimeoutMs= */ 10_000,
        /* drainTimeoutMs= */ 5_000,
        /* commitTimeoutMs= */ 60_000);
  }

  private void collect(List<GroupMemberEffect> more) {
    effects.addAll(more);
  }

  private void advanceMillis(long ms) {
    now += ms * MS;
    collect(member.handleTimePassed(now));
  }

  /** The last request of that kind that was sent. */
  private Send lastSent(Class<? extends GroupRequest> kind) {
    Send last = null;
    for (GroupMemberEffect effect : effects) {
      last = effect instanceof Send send && kind.isInstance(send.request()) ? send : last;
    }
    return last;
  }

  private Heartbeat lastHeartbeat() {
    return (Heartbeat) lastSent(Heartbeat.class).request();
  }

  private void respondToHeartbeat(GroupResponse response) {
    collect(member.handleResponse(lastSent(Heartbeat.class).requestId(), response, now));
  }

  private void respondToCommit(GroupResponse response) {
    collect(member.handleResponse(lastSent(CommitOffsets.class).requestId(), response, now));
  }

  private static Assigned assigned(int generation, long version, PartitionId... partitions) {
    List<AssignedPartition> all = new ArrayList<>();
    for (PartitionId partition : partitions) {
      all.add(new AssignedPartition(partition, "orders", 5, 2));
    }
    return new Assigned(ErrorCode.NONE, generation, version, all, /* settled= */ true);
  }

  private void commit(long token, PartitionId partition, long offset) {
    collect(member.commit(token, List.of(new CommittedOffset(partition, offset, 2)), now));
  }

  private void joinWith(PartitionId... partitions) {
    collect(member.handleTimePassed(now));
    collect(member.handleCoordinatorFound(1, 3, now));
    respondToHeartbeat(assigned(1, 10, partitions));
  }

  @Test
  void a_member_finds_its_coordinator_joins_and_reads_its_assigned_partitions() {
    collect(member.handleTimePassed(now));
    assertEquals(List.of(new GroupMemberEffect.FindCoordinator()), effects);

    collect(member.handleCoordinatorFound(2, 3, now));
    assertEquals(Heartbeat.JOIN, lastHeartbeat().generation());
    assertEquals(2, lastSent(Heartbeat.class).broker());
    respondToHeartbeat(assigned(4, 10, P0));

    assertTrue(effects.contains(new Start(new AssignedPartition(P0, "orders", 5, 2))));
    assertEquals(4, lastHeartbeat().generation());
    assertEquals(10, lastHeartbeat().version());
    assertEquals(List.of(P0), lastHeartbeat().held());
  }

  @Test
  void a_member_without_topics_joins_when_it_gets_some_and_keeps_its_last_ones() {
    var waiting = new GroupMemberCore(settings("a", List.of()));
    collect(waiting.handleCoordinatorFound(1, 3, now));
    assertThat(lastSent(Heartbeat.class)).isNull();

    collect(waiting.subscribe(Map.of("orders", P0.topicId()), now));
    collect(waiting.handleResponse(lastSent(Heartbeat.class).requestId(), assigned(1, 10), now));
    collect(waiting.subscribe(Map.of(), now));
    effects.clear();
    collect(waiting.handleTimePassed(now + 5_000 * MS));

    assertEquals(List.of("orders"), lastHeartbeat().topics());
  }

  private void denyCommit() {
    respondToCommit(new GroupResponse.Failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "denied"));
  }

  @Test
  void a_commit_that_is_denied_because_of_a_deleted_topic_is_repeated_without_that_topic() {
    var deleted = new PartitionId(new UUID(8, 8), 0);
    joinWith(P0, deleted);
    commit(1, deleted, 9);
    commit(2, P0, 9);
    denyCommit();
    respondToHeartbeat(assigned(2, 11, P0));
    collect(member.handlePartitionStopped(deleted, new CommittedOffset(deleted, 9, 2), now));
    advanceMillis(100);
    denyCommit();
    advanceMillis(100);

    assertThat(((CommitOffsets) lastSent(CommitOffsets.class).request()).offsets())
        .containsExactly(new CommittedOffset(P0, 9, 2));
    assertThat(effects).noneMatch(GroupMemberEffect.Rejected.class::isInstance);
  }

  @Test
  void a_member_fails_if_its_commit_stays_denied_although_no_partition_is_revoked() {
    joinWith(P0);
    commit(1, P0, 9);
    denyCommit();
    advanceMillis(2_000);
    denyCommit();

    assertThat(effects)
        .contains(new GroupMemberEffect.Rejected(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "denied"));
  }

  @Test
  void a_member_holds_a_revoked_partition_until_its_consumed_offsets_are_committed() {
    joinWith(P0, P1);
    respondToHeartbeat(assigned(2, 11, P0));
    assertTrue(effects.contains(new Revoke(P1)));
    collect(member.handlePartitionStopped(P1, new CommittedOffset(P1, 9, 2), now));
    assertEquals(Set.of(P0, P1), Set.copyOf(lastHeartbeat().held()));

    commit(1, P1, 9);
    respondToHeartbeat(STILL_REBALANCING);
    respondToCommit(new Done(ErrorCode.NONE));

    assertTrue(effects.contains(new Committed(1)));
    assertEquals(List.of(P0), lastHeartbeat().held());
  }

  @Test
  void a_member_waits_for_commits_no_longer_than_the_drain_timeout() {
    joinWith(P0, P1);
    respondToHeartbeat(assigned(2, 11, P0));
    collect(member.handlePartitionStopped(P1, new CommittedOffset(P1, 9, 2), now));
    respondToHeartbeat(STILL_REBALANCING);

    advanceMillis(4_900);
    assertTrue(lastHeartbeat().held().contains(P1));
    respondToHeartbeat(STILL_REBALANCING);
    advanceMillis(200);

    assertEquals(List.of(P0), lastHeartbeat().held());
  }

  @Test
  void a_member_never_releases_a_partition_that_is_still_being_read() {
    joinWith(P0, P1);
    respondToHeartbeat(assigned(2, 11, P0));
    respondToHeartbeat(STILL_REBALANCING);

    advanceMillis(20_000);

    assertTrue(lastHeartbeat().held().contains(P1));
  }

  @Test
  void an_unknown_member_loses_its_partitions_and_rejoins() {
    joinWith(P0);
    commit(1, P0, 8);

    respondToHeartbeat(new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "who?"));

    assertTrue(effects.contains(new Lost(P0)));
    assertTrue(effects.contains(new Committed(1)), "the next owner reads it again");
    assertEquals(Heartbeat.JOIN, lastHeartbeat().generation());
    assertEquals(List.of(), lastHeartbeat().held());
  }

  @Test
  void a_fenced_commit_is_sent_again_in_the_new_generation() {
    joinWith(P0);
    commit(1, P0, 8);
    respondToHeartbeat(
        new Assigned(
            ErrorCode.NONE,
            /* generation= */ 1,
            /* version= */ 10,
            /* partitions= */ null,
            /* settled= */ true));

    respondToCommit(new Failed(ErrorCode.ILLEGAL_GENERATION, "old"));
    respondToHeartbeat(
        new Assigned(
            ErrorCode.ILLEGAL_GENERATION,
            /* generation= */ 2,
            /* version= */ 10,
            /* partitions= */ null,
            /* settled= */ true));
    advanceMillis(150);

    CommitOffsets again = (CommitOffsets) lastSent(CommitOffsets.class).request();
    assertEquals(2, again.generation());
    assertEquals(List.of(new CommittedOffset(P0, 8, 2)), again.offsets());
    respondToCommit(new Done(ErrorCode.NONE));
    assertTrue(effects.contains(new Committed(1)));
  }

  @Test
  void an_in_flight_commit_is_not_retried_after_its_partition_was_revoked_and_assigned_again() {
    joinWith(P0);
    commit(1, P0, 8);
    respondToHeartbeat(assigned(2, 11));
    collect(member.handlePartitionStopped(P0, new CommittedOffset(P0, 9, 2), now));
    respondToHeartbeat(STILL_REBALANCING);
    advanceMillis(1_900);
    for (int i = 0; i < 4; i++) {
      advanceMillis(1_000);
      respondToHeartbeat(STILL_REBALANCING);
    }
    assertEquals(List.of(), lastHeartbeat().held());
    int before = effects.size();

    advanceMillis(1_000);
    respondToHeartbeat(assigned(3, 12, P0));
    collect(member.handleCoordinatorFound(2, 9, now));

    assertEquals(Set.of(P0), member.activePartitions());
    assertFalse(
        effects.subList(before, effects.size()).stream()
            .anyMatch(it -> it instanceof Send send && send.request() instanceof CommitOffsets),
        effects::toString);
  }

  @Test
  void a_commit_from_before_a_reassignment_does_not_rewind_the_group_offset() {
    joinWith(P0);
    respondToHeartbeat(new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "who?"));
    List<AssignedPartition> further = List.of(new AssignedPartition(P0, "orders", 20, 2));
    respondToHeartbeat(
        new Assigned(
            ErrorCode.NONE, /* generation= */ 3, /* version= */ 20, further, /* settled= */ true));

    commit(1, P0, 8);

    assertTrue(effects.contains(new Committed(1)));
    assertEquals(null, lastSent(CommitOffsets.class));
    commit(2, P0, 21);
    CommitOffsets sent = (CommitOffsets) lastSent(CommitOffsets.class).request();
    assertEquals(List.of(new CommittedOffset(P0, 21, 2)), sent.offsets());
  }

  @Test
  void commits_made_while_a_commit_is_in_flight_are_merged_into_one_request() {
    joinWith(P0, P1);
    commit(1, P0, 6);
    Send first = lastSent(CommitOffsets.class);
    commit(2, P0, 7);
    commit(3, P1, 9);
    commit(4, P0, 8);
    assertEquals(first, lastSent(CommitOffsets.class));

    respondToCommit(new Done(ErrorCode.NONE));

    CommitOffsets next = (CommitOffsets) lastSent(CommitOffsets.class).request();
    assertEquals(
        Set.of(new CommittedOffset(P0, 8, 2), new CommittedOffset(P1, 9, 2)),
        Set.copyOf(next.offsets()));
  }

  @Test
  void a_lower_offset_does_not_overwrite_the_higher_one_of_the_commit_in_flight() {
    joinWith(P0);
    commit(1, P0, 9);
    commit(2, P0, 8);

    respondToCommit(new Done(ErrorCode.NONE));
    respondToCommit(new Done(ErrorCode.NONE));

    assertEquals(List.of(new CommittedOffset(P0, 9, 2)), lastCommittedOffsets());
    assertTrue(effects.containsAll(List.of(new Committed(1), new Committed(2))));
  }

  @Test
  void a_rewind_replaces_the_higher_offset_of_the_commit_in_flight() {
    joinWith(P0);
    commit(1, P0, 9);
    member.forgetCommitted(P0);
    commit(2, P0, 3);

    respondToCommit(new Done(ErrorCode.NONE));
    assertEquals(List.of(new CommittedOffset(P0, 3, 2)), lastCommittedOffsets());
    respondToCommit(new Done(ErrorCode.NONE));
    commit(3, P0, 4);

    assertEquals(List.of(new CommittedOffset(P0, 4, 2)), lastCommittedOffsets());
  }

  private List<CommittedOffset> lastCommittedOffsets() {
    return ((CommitOffsets) lastSent(CommitOffsets.class).request()).offsets();
  }

  @Test
  void a_commit_goes_to_the_new_coordinator_when_the_old_one_does_not_respond() {
    joinWith(P0);
    commit(1, P0, 8);

    collect(member.handleCoordinatorFound(3, 4, now));

    assertEquals(3, lastSent(CommitOffsets.class).broker());
  }

  @Test
  void a_commit_that_no_coordinator_accepts_eventually_fails() {
    joinWith(P0);
    commit(1, P0, 8);

    advanceMillis(59_000);
    assertFalse(effects.stream().anyMatch(GroupMemberEffect.CommitFailed.class::isInstance));
    advanceMillis(1_000);

    assertTrue(effects.stream().anyMatch(GroupMemberEffect.CommitFailed.class::isInstance));
  }

  @Test
  void a_response_from_a_replaced_coordinator_is_ignored() {
    joinWith(P0);
    respondToHeartbeat(assigned(5, 20, P0, P1));

    respondToHeartbeat(assigned(4, 19, P1));

    assertEquals(5, member.generation());
    assertFalse(effects.contains(new Revoke(P0)));
  }

  @Test
  void a_member_leaves_after_all_consumed_offsets_are_committed() {
    joinWith(P0);
    collect(member.leave(now));
    assertTrue(effects.contains(new Revoke(P0)));
    collect(member.handlePartitionStopped(P0, new CommittedOffset(P0, 9, 2), now));
    commit(1, P0, 9);
    assertEquals(null, lastSent(Leave.class));

    respondToCommit(new Done(ErrorCode.NONE));
    collect(
        member.handleResponse(lastSent(Leave.class).requestId(), new Done(ErrorCode.NONE), now));

    assertEquals(new Left(), effects.get(effects.size() - 1));
  }

  @Test
  void an_unanswered_leave_request_is_resent_to_the_new_coordinator() {
    joinWith();
    collect(member.leave(now));
    effects.clear();

    advanceMillis(6_000);
    assertTrue(effects.contains(new GroupMemberEffect.FindCoordinator()));
    collect(member.handleCoordinatorFound(2, 4, now));

    assertFalse(effects.contains(new Left()));
    assertEquals(2, lastSent(Leave.class).broker());
  }

  @Test
  void a_leave_request_is_retried_until_the_coordinator_has_loaded_the_group() {
    joinWith();
    collect(member.leave(now));
    long id = lastSent(Leave.class).requestId();
    effects.clear();

    collect(
        member.handleResponse(
            id, new Failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "loads"), now));
    advanceMillis(100);
    assertFalse(effects.contains(new Left()));
    collect(
        member.handleResponse(lastSent(Leave.class).requestId(), new Done(ErrorCode.NONE), now));

    assertTrue(effects.contains(new Left()));
  }

  @Test
  void a_member_stops_after_a_timeout_if_its_leave_request_gets_no_response() {
    joinWith();
    collect(member.leave(now));

    advanceMillis(8_000);

    assertTrue(effects.contains(new Left()));
  }

  @Test
  void a_member_stops_when_the_group_rejects_it() {
    collect(member.handleCoordinatorFound(1, 3, now));

    respondToHeartbeat(new Failed(ErrorCode.GROUP_MAX_SIZE_REACHED, "full"));

    assertTrue(effects.contains(new Rejected(ErrorCode.GROUP_MAX_SIZE_REACHED, "full")));
    assertEquals(new Left(), effects.get(effects.size() - 1));
  }

  @Test
  void a_rejected_commit_from_outside_the_group_reports_the_reason() {
    GroupMemberCore alone =
        new GroupMemberCore(settings(/* memberId= */ "", /* topics= */ List.of()));
    collect(alone.handleCoordinatorFound(1, 3, now));
    collect(alone.commit(7, List.of(new CommittedOffset(P0, 5, 2)), now));

    collect(
        alone.handleResponse(
            lastSent(CommitOffsets.class).requestId(),
            new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "it has members"),
            now));

    assertTrue(
        effects.contains(
            new GroupMemberEffect.CommitFailed(7, ErrorCode.UNKNOWN_MEMBER_ID, "it has members")));
    effects.clear();
    collect(alone.handleTimePassed(now + 1_000 * MS));
    assertEquals(List.of(), effects);
  }

  @Test
  void a_commit_timeout_reports_the_last_coordinator_error() {
    joinWith(P0);
    commit(1, P0, 9);
    respondToCommit(new Failed(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "it reads its log"));

    advanceMillis(60_001);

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
    joinWith(P0);
    collect(member.commit(1, List.of(new CommittedOffset(P0, 3, 3)), now));

    assertFalse(effects.contains(new Committed(1)), "the group is at 5 of epoch 2");
    CommitOffsets sent = (CommitOffsets) lastSent(CommitOffsets.class).request();
    assertEquals(List.of(new CommittedOffset(P0, 3, 3)), sent.offsets());

    respondToCommit(new Done(ErrorCode.NONE));
    commit(2, P0, 9);
    assertTrue(effects.contains(new Committed(2)), "it was read before the election");
  }

  @Test
  void a_revoked_partition_is_kept_until_offsets_read_after_an_unclean_election_are_committed() {
    joinWith(P0, P1);
    respondToHeartbeat(assigned(2, 11, P0));
    collect(member.handlePartitionStopped(P1, new CommittedOffset(P1, 4, 3), now));
    respondToHeartbeat(STILL_REBALANCING);
    advanceMillis(1_000);

    assertTrue(
        lastHeartbeat().held().contains(P1), "the group is at 5 of epoch 2, and not at 4 of 3");
  }

  @Test
  void join_and_commit_responses_that_arrive_after_the_requests_were_retried_are_accepted() {
    collect(member.handleCoordinatorFound(1, 3, now));
    long join = lastSent(Heartbeat.class).requestId();
    advanceMillis(2_500);
    advanceMillis(2_500);
    collect(member.handleResponse(join, assigned(1, 10, P0), now));
    assertEquals(Set.of(P0), member.activePartitions());

    commit(7, P0, 9);
    long commit = lastSent(CommitOffsets.class).requestId();
    advanceMillis(2_500);
    advanceMillis(2_500);
    collect(member.handleResponse(commit, new Done(ErrorCode.NONE), now));
    assertTrue(effects.contains(new GroupMemberEffect.Committed(7)));
  }

  @Test
  void a_member_looks_for_a_new_coordinator_long_before_its_heartbeat_times_out() {
    joinWith(P0);
    effects.clear();
    advanceMillis(1_000);
    advanceMillis(150);
    assertEquals(List.of(), effects);

    advanceMillis(50);

    assertEquals(List.of(new GroupMemberEffect.FindCoordinator()), effects);
  }

  @Test
  void a_member_whose_system_stops_leaves_before_its_drain_timeout() {
    joinWith(P0);
    member.setDrainDeadline(2_000 * MS);
    collect(member.leave(now));
    collect(member.handlePartitionStopped(P0, new CommittedOffset(P0, 9, 2), now));
    advanceMillis(1_999);
    assertEquals(null, lastSent(Leave.class));

    advanceMillis(1);

    assertEquals(new Leave("billing", "a"), lastSent(Leave.class).request());
  }

  private static Assigned unchanged(int generation, long version) {
    return new Assigned(
        ErrorCode.NONE, generation, version, /* partitions= */ null, /* settled= */ true);
  }

  @Test
  void a_member_sends_its_next_heartbeat_as_soon_as_the_coordinator_has_waited_for_the_interval() {
    joinWith(P0);
    assertEquals(1_000, lastHeartbeat().maxWaitMs());
    long first = lastSent(Heartbeat.class).requestId();
    advanceMillis(1_000);

    respondToHeartbeat(unchanged(1, 10));

    assertTrue(lastSent(Heartbeat.class).requestId() > first);
  }

  @Test
  void a_member_keeps_its_heartbeat_interval_if_the_coordinator_responds_at_once() {
    joinWith(P0);
    long first = lastSent(Heartbeat.class).requestId();

    respondToHeartbeat(unchanged(1, 10));
    advanceMillis(999);
    assertEquals(first, lastSent(Heartbeat.class).requestId());
    advanceMillis(1);

    assertTrue(lastSent(Heartbeat.class).requestId() > first);
  }

  @Test
  void a_partition_that_is_released_during_a_heartbeat_is_reported_right_after_the_response() {
    joinWith(P0, P1);
    respondToHeartbeat(assigned(2, 11, P0));
    assertEquals(0, lastHeartbeat().maxWaitMs());
    collect(member.handlePartitionStopped(P1, /* finalPosition= */ null, now));

    respondToHeartbeat(STILL_REBALANCING);

    assertEquals(List.of(P0), lastHeartbeat().held());
    assertEquals(1_000, lastHeartbeat().maxWaitMs());
  }

  @Test
  void a_commit_of_an_old_generation_replaces_the_heartbeat_that_waits_at_the_coordinator() {
    joinWith(P0);
    long waiting = lastSent(Heartbeat.class).requestId();
    commit(1, P0, 8);

    respondToCommit(new Failed(ErrorCode.ILLEGAL_GENERATION, "a member has joined"));

    assertTrue(lastSent(Heartbeat.class).requestId() > waiting);
  }

  @Test
  void a_leaving_member_ignores_the_rejection_of_its_waiting_heartbeat() {
    joinWith();
    collect(member.leave(now));

    respondToHeartbeat(new Failed(ErrorCode.UNKNOWN_MEMBER_ID, "the member has left"));

    assertEquals(1, member.generation());
  }

  @Test
  void a_lost_heartbeat_is_retried_without_a_wait_before_the_session_ends() {
    var slow =
        new GroupMemberCore(
            new GroupMemberSettings(
                "billing",
                "a",
                List.of("orders"),
                /* heartbeatIntervalMs= */ 3_000,
                /* sessionTimeoutMs= */ 6_000,
                /* drainTimeoutMs= */ 5_000,
                /* commitTimeoutMs= */ 60_000));
    collect(slow.handleCoordinatorFound(1, 3, 0));
    collect(slow.handleResponse(lastSent(Heartbeat.class).requestId(), assigned(1, 10, P0), 0));
    long answeredAt = lastHeartbeat().maxWaitMs() * MS;
    long answered = lastSent(Heartbeat.class).requestId();
    collect(slow.handleResponse(answered, unchanged(1, 10), answeredAt));
    effects.clear();

    collect(slow.handleTimePassed(5_000 * MS));

    assertEquals(0, lastHeartbeat().maxWaitMs());
  }
}
