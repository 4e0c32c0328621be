package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partition;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partitionNumbers;
import static io.tidemark.internal.coordinator.group.GroupFixtures.joinRequest;
import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static io.tidemark.internal.coordinator.group.GroupFixtures.owning;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupIdle;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsCommitted;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupCoordinatorTest {
  private static final GroupSettings FREQUENT_REWRITES =
      new GroupSettings(
          /* maxGroups= */ 10,
          /* maxMembers= */ 10,
          /* maxMemberBytes= */ 1 << 16,
          new CoordinatorSettings(
              /* maxPendingReplies= */ 100,
              /* appendBytes= */ 1 << 10,
              /* rewriteBytes= */ 2_000,
              /* retryBackoffMs= */ 100),
          /* offsetsRetentionMs= */ 60_000);

  private final CoordinatorFixture coordinator =
      CoordinatorFixture.started(GroupSettings.DEFAULT.withOffsetsRetention(RETENTION_MS));

  @Test
  void the_first_member_gets_all_partitions_once_its_generation_is_committed() {
    coordinator.pauseLogCommits();
    long token = coordinator.send(joinRequest("a", List.of("orders")));
    GroupResponse before = coordinator.replies.get(token);

    coordinator.commitPendingWrite();

    assertNull(before);
    Assigned assigned = (Assigned) coordinator.replies.get(token);
    assertEquals(1, assigned.generation());
    assertEquals(Set.of(0, 1, 2, 3), partitionNumbers(assigned));
  }

  @Test
  void a_partition_is_reassigned_only_after_its_old_owner_has_released_it() {
    coordinator.join("a");
    Assigned joined = (Assigned) coordinator.join("b");
    assertEquals(Set.of(), partitionNumbers(joined), "nothing is free");

    assertEquals(
        ErrorCode.ILLEGAL_GENERATION, coordinator.nextHeartbeat("a", owning(0, 1, 2, 3)).error());
    Set<Integer> kept = partitionNumbers(coordinator.lastAssignments.get("a"));
    assertEquals(2, kept.size());
    coordinator.nextHeartbeat("a", owning(0, 1, 2, 3));
    assertNull(coordinator.nextHeartbeat("b").partitions(), "a still reads everything");

    coordinator.nextHeartbeat("a", kept.toArray(Integer[]::new));

    Set<Integer> moved = partitionNumbers(coordinator.nextHeartbeat("b"));
    assertEquals(2, moved.size());
    assertTrue(moved.stream().noneMatch(kept::contains), () -> kept + " and " + moved);
  }

  @Test
  void a_member_whose_session_expires_loses_its_partitions_and_gets_unknown_member_id() {
    coordinator.join("a");
    coordinator.join("b");
    coordinator.advanceMillis(9_000);
    coordinator.nextHeartbeat("b");

    coordinator.advanceMillis(2_000);

    assertEquals(ErrorCode.ILLEGAL_GENERATION, coordinator.nextHeartbeat("b").error());
    assertEquals(Set.of(0, 1, 2, 3), partitionNumbers(coordinator.lastAssignments.get("b")));
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        coordinator
            .heartbeat("a", /* generation= */ 1, /* version= */ 1L << 40, owning(0, 1, 2, 3))
            .error());
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        coordinator.commitOffset("a", /* generation= */ 1, partition(0), /* offset= */ 7).error());
  }

  @Test
  void
      with_coordinator_memory_full_existing_offsets_are_updated_but_new_offsets_and_members_are_rejected() {
    MemoryBudget memory = new MemoryBudget(1 << 20);
    coordinator.core.chargeMemoryTo(memory.open(MemoryCategory.COORDINATORS, "groups"));
    coordinator.join("a");
    coordinator.commitOffset("a", /* generation= */ 1, partition(0), /* offset= */ 7);
    MemoryAccount others = memory.open(MemoryCategory.COORDINATORS, "others");
    others.set(others.limit());

    assertEquals(
        ErrorCode.NONE,
        coordinator.commitOffset("a", /* generation= */ 1, partition(0), /* offset= */ 8).error());
    assertEquals(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        coordinator.commitOffset("a", /* generation= */ 1, partition(1), /* offset= */ 8).error());
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, coordinator.join("b").error());
  }

  @Test
  void
      members_can_join_when_stored_keys_fill_the_memory_budget_and_group_capacity_usage_is_reported() {
    MemoryBudget memory = new MemoryBudget(1 << 20);
    coordinator.core.chargeMemoryTo(memory.open(MemoryCategory.COORDINATORS, "groups"));
    memory.open(MemoryCategory.KEYS, "others").set(memory.totalBytes());
    assertEquals(ErrorCode.NONE, coordinator.join("a").error());
    coordinator.commitOffset("a", /* generation= */ 1, partition(0), /* offset= */ 7);
    coordinator.advanceMillis(1_000);

    for (CapacityLimit limit : EnumSet.range(CapacityLimit.GROUPS, CapacityLimit.GROUP_OFFSETS)) {
      assertThat(memory.usedRatio(limit)).as(limit.label()).isNotNaN().isGreaterThan(0);
    }
    coordinator.core.stop();
    assertEquals(0, memory.usedRatio(CapacityLimit.GROUPS));
  }

  @Test
  void a_leaving_member_releases_its_partitions_at_once() {
    coordinator.join("a");
    coordinator.join("b");

    coordinator.request(new Leave(GROUP, "a"));

    coordinator.nextHeartbeat("b");
    assertEquals(Set.of(0, 1, 2, 3), partitionNumbers(coordinator.lastAssignments.get("b")));
  }

  @Test
  void commits_of_an_older_generation_or_for_unowned_partitions_are_fenced() {
    coordinator.join("a");
    coordinator.join("b");

    assertEquals(
        ErrorCode.ILLEGAL_GENERATION,
        coordinator.commitOffset("a", /* generation= */ 1, partition(0), /* offset= */ 7).error());
    assertEquals(
        ErrorCode.ILLEGAL_GENERATION,
        coordinator.commitOffset("b", /* generation= */ 2, partition(0), /* offset= */ 7).error());
    assertEquals(
        ErrorCode.NONE,
        coordinator.commitOffset("a", /* generation= */ 2, partition(0), /* offset= */ 7).error());
    assertEquals(List.of(new CommittedOffset(partition(0), 7, 3)), offsets());
  }

  private List<CommittedOffset> offsets() {
    return ((OffsetsFetched) coordinator.request(new FetchOffsets(GROUP))).offsets();
  }

  @Test
  void a_reordered_heartbeat_releases_no_partition() {
    coordinator.join("a");
    Assigned first = coordinator.lastAssignments.get("a");
    coordinator.setPartitionCount(6);
    coordinator.nextHeartbeat("a", owning(0, 1, 2, 3));
    coordinator.nextHeartbeat("a", owning(0, 1, 2, 3, 4, 5));

    coordinator.heartbeat(
        "a", coordinator.lastAssignments.get("a").generation(), first.version(), owning(0));

    assertEquals(Set.of(0, 1, 2, 3, 4, 5), partitionNumbers(coordinator.lastAssignments.get("a")));
  }

  @Test
  void a_heartbeat_from_an_expired_session_is_rejected_even_after_the_member_id_has_rejoined() {
    coordinator.join("a");
    Assigned old = coordinator.lastAssignments.get("a");
    coordinator.join("b");
    coordinator.advanceMillis(9_000);
    coordinator.nextHeartbeat("b");
    coordinator.advanceMillis(2_000);

    coordinator.join("a");

    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        coordinator.heartbeat("a", old.generation(), old.version(), owning(0, 1, 2, 3)).error());
  }

  @Test
  void requests_are_rejected_with_coordinator_load_in_progress_until_the_log_is_loaded() {
    CoordinatorFixture starting = new CoordinatorFixture();
    starting.pauseLogCommits();
    starting.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);

    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, starting.join("a").error());
    assertEquals(
        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, starting.request(new FetchOffsets(GROUP)).error());
    assertEquals(
        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
        starting.request(commitWithoutMember(GROUP, 7)).error());

    starting.commitPendingWrite();
    assertEquals(ErrorCode.ILLEGAL_GENERATION, joinAndHeartbeatWithWrongGeneration(starting));
  }

  private static ErrorCode joinAndHeartbeatWithWrongGeneration(CoordinatorFixture starting) {
    starting.pauseLogCommits();
    long token = starting.send(joinRequest("a", List.of("orders")));
    starting.commitPendingWrite();
    assertEquals(ErrorCode.NONE, starting.replies.get(token).error());
    long second =
        starting.send(
            new Heartbeat(
                GROUP,
                "a",
                /* generation= */ 9,
                /* version= */ 1L << 40,
                /* held= */ List.of(),
                List.of("orders"),
                /* sessionTimeoutMs= */ 10_000));
    return starting.replies.get(second).error();
  }

  @Test
  void a_new_coordinator_restores_members_assignments_and_offsets() {
    coordinator.join("a");
    coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30);
    Assigned before = coordinator.lastAssignments.get("a");

    coordinator.startCoordinator(/* epoch= */ 2, /* partitions= */ 4);

    Assigned after = coordinator.nextHeartbeat("a", owning(0, 1, 2, 3));
    assertEquals(1, after.generation());
    assertThat(after.version()).isGreaterThan(before.version());
    assertEquals(Set.of(0, 1, 2, 3), partitionNumbers(after));
    assertEquals(30, after.partitions().get(2).offset());
  }

  @Test
  void after_a_coordinator_failover_a_members_commit_is_rejected_until_its_next_heartbeat() {
    coordinator.join("a");
    coordinator.startCoordinator(/* epoch= */ 2, /* partitions= */ 4);

    assertEquals(
        ErrorCode.ILLEGAL_GENERATION,
        coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30).error());
    coordinator.nextHeartbeat("a", owning(0, 1, 2, 3));

    assertEquals(
        ErrorCode.NONE,
        coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30).error());
  }

  @Test
  void loading_ignores_a_record_that_a_deposed_coordinator_appended_in_a_later_leader_epoch() {
    coordinator.join("a");
    GroupRecord late =
        new OffsetsCommitted(1, GROUP, List.of(new CommittedOffset(partition(0), 99, 3)));
    coordinator.log.add(new StoredRecord<>(coordinator.log.size(), 2, late));

    coordinator.startCoordinator(/* epoch= */ 3, /* partitions= */ 4);

    assertEquals(List.of(), offsets());
  }

  @Test
  void pending_requests_fail_with_not_coordinator_when_the_coordinator_stops() {
    coordinator.pauseLogCommits();
    long token = coordinator.send(new Leave(GROUP, "nobody"));
    long waiting = coordinator.send(joinRequest("a", List.of("orders")));

    coordinator.stop();

    assertEquals(ErrorCode.NONE, coordinator.replies.get(token).error());
    assertEquals(ErrorCode.NOT_COORDINATOR, coordinator.replies.get(waiting).error());
    assertEquals(ErrorCode.NOT_COORDINATOR, coordinator.join("b").error());
  }

  @Test
  void the_state_is_rewritten_before_the_older_log_is_deleted() {
    CoordinatorFixture small = new CoordinatorFixture().with(FREQUENT_REWRITES);
    small.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);
    small.join("a");
    for (int i = 1; i <= 100 && small.deletedBefore < 0; i++) {
      small.commitOffset("a", /* generation= */ 1, partition(0), i);
    }
    assertThat(small.deletedBefore).isGreaterThan(0);

    small.log.removeIf(record -> record.offset() < small.deletedBefore);

    assertTrue(small.log.stream().anyMatch(it -> it.record() instanceof GroupRecord.GroupChanged));
    assertTrue(small.log.stream().anyMatch(it -> it.record() instanceof OffsetsCommitted));
  }

  /** Commits of one group come faster than the log takes them. */
  private static CoordinatorFixture underLoad() {
    CoordinatorFixture busy =
        new CoordinatorFixture()
            .with(
                new GroupSettings(
                    /* maxGroups= */ 100,
                    /* maxMembers= */ 10,
                    /* maxMemberBytes= */ 1 << 16,
                    new CoordinatorSettings(
                        /* maxPendingReplies= */ 1_000,
                        /* appendBytes= */ 1 << 10,
                        /* rewriteBytes= */ 2_000,
                        /* retryBackoffMs= */ 100),
                    /* offsetsRetentionMs= */ 60_000));
    busy.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);
    busy.pauseLogCommits();
    for (int i = 0; i < 60; i++) {
      busy.send(commitWithoutMember("busy", i));
    }
    return busy;
  }

  private static CommitOffsets commitWithoutMember(String group, long offset) {
    return nonMemberCommit(
        group, /* sequence= */ offset, List.of(new CommittedOffset(partition(0), offset, 3)));
  }

  @Test
  void a_group_that_is_created_while_a_rewrite_is_due_keeps_its_offsets() {
    for (int batches = 0; batches < 12; batches++) {
      CoordinatorFixture busy = underLoad();
      for (int i = 0; i < batches; i++) {
        busy.commitPendingWrite();
      }
      busy.send(commitWithoutMember("fresh", 7));
      for (int i = 0; i < 60; i++) {
        busy.commitPendingWrite();
      }
      assertThat(busy.deletedBefore).isGreaterThan(0);

      busy.failOver(2);

      OffsetsFetched fetched = (OffsetsFetched) busy.request(new FetchOffsets("fresh"));
      assertEquals(
          List.of(new CommittedOffset(partition(0), 7, 3)),
          fetched.offsets(),
          "created after batch " + batches);
    }
  }

  @Test
  void the_log_is_rewritten_and_trimmed_even_under_continuous_offset_commits() {
    CoordinatorFixture busy = underLoad();

    for (int i = 60; i < 400 && busy.deletedBefore < 0; i += 10) {
      for (int more = 0; more < 10; more++) {
        busy.send(commitWithoutMember("busy", i + more));
      }
      busy.commitPendingWrite();
    }

    assertThat(busy.deletedBefore).isGreaterThan(0);
  }

  @Test
  void new_partitions_of_a_topic_make_a_new_generation() {
    coordinator.join("a");

    coordinator.setPartitionCount(5);

    assertEquals(
        ErrorCode.ILLEGAL_GENERATION, coordinator.nextHeartbeat("a", owning(0, 1, 2, 3)).error());
    assertEquals(2, coordinator.lastAssignments.get("a").generation());
    assertEquals(Set.of(0, 1, 2, 3, 4), partitionNumbers(coordinator.lastAssignments.get("a")));
  }

  @Test
  void a_non_member_can_commit_offsets_only_while_the_group_is_empty() {
    assertEquals(
        ErrorCode.NONE, coordinator.commitAsNonMember(partition(1), /* offset= */ 5).error());

    coordinator.join("a");

    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        coordinator.commitAsNonMember(partition(1), /* offset= */ 6).error());
    assertEquals(5, offsets().get(0).offset());
  }

  private static final long RETENTION_MS = 7 * 24 * 3_600_000L;

  /** Members that were there before a fail-over have a whole session from then on. */
  private static final long SESSION_MS = 10_000;

  @Test
  void offsets_of_a_group_without_members_expire() {
    coordinator.join("a");
    coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30);
    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(1);

    coordinator.advanceMillis(RETENTION_MS - 1);
    assertEquals(30, offsets().get(0).offset());
    coordinator.advanceMillis(1);

    assertEquals(List.of(), offsets());
    coordinator.startCoordinator(/* epoch= */ 2, /* partitions= */ 4);
    assertEquals(List.of(), offsets(), "the next coordinator reads it so");
  }

  @Test
  void a_coordinator_failover_does_not_delay_offset_expiry() {
    coordinator.join("a");
    coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30);
    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(1);

    coordinator.advanceMillis(RETENTION_MS / 2);
    coordinator.startCoordinator(/* epoch= */ 2, /* partitions= */ 4);
    coordinator.advanceMillis(RETENTION_MS / 2);

    assertEquals(List.of(), offsets());
  }

  @Test
  void offsets_do_not_expire_while_the_group_has_members_or_receives_commits() {
    coordinator.commitAsNonMember(partition(1), /* offset= */ 5);
    coordinator.advanceMillis(RETENTION_MS / 2);
    coordinator.commitAsNonMember(partition(1), /* offset= */ 6);
    coordinator.advanceMillis(RETENTION_MS / 2);
    coordinator.advanceMillis(RETENTION_MS / 2 - 1);
    assertEquals(6, offsets().get(0).offset());

    coordinator.join("a");
    for (long passed = 0; passed < 2 * RETENTION_MS; passed += SESSION_MS * 9 / 10) {
      coordinator.advanceMillis(SESSION_MS * 9 / 10);
      coordinator.nextHeartbeat("a", owning(0, 1, 2, 3));
    }

    assertEquals(6, offsets().get(0).offset());
  }

  @Test
  void a_group_recreated_after_expiry_inherits_no_old_state() {
    coordinator.join("a");
    coordinator.commitOffset("a", /* generation= */ 1, partition(2), /* offset= */ 30);
    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(1);
    coordinator.advanceMillis(RETENTION_MS);
    coordinator.join("b");
    coordinator.commitOffset(
        "b", coordinator.lastAssignments.get("b").generation(), partition(0), /* offset= */ 4);

    coordinator.startCoordinator(/* epoch= */ 2, /* partitions= */ 4);

    assertEquals(List.of(new CommittedOffset(partition(0), 4, 3)), offsets());
    assertEquals(
        Set.of(0, 1, 2, 3), partitionNumbers(coordinator.nextHeartbeat("b", owning(0, 1, 2, 3))));
  }

  @Test
  void a_log_rewrite_keeps_the_idle_time_of_a_group() {
    CoordinatorFixture small = new CoordinatorFixture().with(FREQUENT_REWRITES);
    small.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);
    small.commitAsNonMember(partition(1), /* offset= */ 5);
    small.advanceMillis(1);
    small.advanceMillis(30_000);
    List<CommittedOffset> some = List.of(new CommittedOffset(partition(0), 7, 3));
    for (int i = 1; i <= 100 && small.deletedBefore < 0; i++) {
      small.request(nonMemberCommit("another", /* sequence= */ i, some));
    }
    assertThat(small.deletedBefore).isGreaterThan(0);

    small.log.removeIf(record -> record.offset() < small.deletedBefore);

    small.assertWritten(new GroupIdle(1, GROUP, CoordinatorFixture.EPOCH_MS + 1));
  }

  @Test
  void
      an_invalid_group_id_session_timeout_subscription_or_offset_is_rejected_with_the_allowed_values() {
    Heartbeat shortSession =
        new Heartbeat(
            GROUP,
            "a",
            Heartbeat.JOIN,
            /* version= */ 0,
            /* held= */ List.of(),
            List.of("orders"),
            /* sessionTimeoutMs= */ 10);
    Heartbeat withoutTopics =
        new Heartbeat(
            GROUP,
            "a",
            Heartbeat.JOIN,
            /* version= */ 0,
            /* held= */ null,
            /* topics= */ null,
            /* sessionTimeoutMs= */ 10_000);

    assertRejected(
        ErrorCode.INVALID_GROUP_ID,
        "allowed: 1 to 32767 bytes",
        coordinator.request(commitWithoutMember("", 1)));
    assertRejected(
        ErrorCode.INVALID_GROUP_ID,
        "allowed: 1 to 32767 bytes",
        coordinator.request(new FetchOffsets("x".repeat(32_768))));
    assertRejected(
        ErrorCode.INVALID_REQUEST,
        "10 ms; allowed: 1000 to 300000",
        coordinator.request(shortSession));
    assertRejected(
        ErrorCode.INVALID_REQUEST, "between 1 and 1000 topics", coordinator.request(withoutTopics));
    assertRejected(
        ErrorCode.INVALID_REQUEST,
        "allowed: offsets from 0",
        coordinator.commitAsNonMember(partition(1), /* offset= */ -1));
    assertThrows(NullPointerException.class, () -> new GroupRequest.Leave(GROUP, null));
  }

  private static void assertRejected(ErrorCode error, String reason, GroupResponse response) {
    assertEquals(error, response.error());
    assertThat(((GroupResponse.Failed) response).message()).contains(reason);
  }

  @Test
  void a_new_member_whose_subscription_exceeds_the_group_record_size_is_rejected() {
    Heartbeat huge = joinRequest("a", List.of("x".repeat(2_000_000)));

    assertRejected(
        ErrorCode.GROUP_MAX_SIZE_REACHED, "subscription would need", coordinator.request(huge));
  }

  @Test
  void a_subscription_change_that_exceeds_the_group_record_size_is_rejected() {
    coordinator.request(joinRequest("a", List.of("orders")));
    Heartbeat huge = joinRequest("a", List.of("x".repeat(2_000_000)));

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, coordinator.request(huge).error());
  }

  @Test
  void a_join_beyond_the_maximum_number_of_members_is_rejected() {
    CoordinatorFixture small =
        new CoordinatorFixture()
            .with(
                new GroupSettings(
                    /* maxGroups= */ 1,
                    /* maxMembers= */ 2,
                    /* maxMemberBytes= */ 1 << 16,
                    new CoordinatorSettings(
                        /* maxPendingReplies= */ 100,
                        /* appendBytes= */ 1 << 10,
                        /* rewriteBytes= */ 1 << 20,
                        /* retryBackoffMs= */ 100),
                    /* offsetsRetentionMs= */ 60_000));
    small.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);
    small.join("a");
    small.join("b");

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, small.join("c").error());
    assertFalse(small.lastAssignments.containsKey("c"));
  }

  @Test
  void a_commit_of_initial_offsets_needs_no_membership_and_is_ignored_if_the_topic_has_offsets() {
    coordinator.join("a");
    var ends = List.of(new CommittedOffset(partition(0), 7, -1));
    var later =
        List.of(new CommittedOffset(partition(0), 9, -1), new CommittedOffset(partition(1), 9, -1));

    assertEquals(
        ErrorCode.NONE, coordinator.request(CommitOffsets.ofInitialOffsets(GROUP, ends)).error());
    assertEquals(
        ErrorCode.NONE, coordinator.request(CommitOffsets.ofInitialOffsets(GROUP, later)).error());

    assertEquals(ends, offsets());
  }
}
