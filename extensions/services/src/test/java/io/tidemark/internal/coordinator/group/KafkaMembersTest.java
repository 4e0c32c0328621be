package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partitionNumbers;
import static io.tidemark.internal.coordinator.group.GroupFixtures.owning;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecordCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.ConsumerHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.DescribeGroup;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupRequest.PatternMatched;
import io.tidemark.internal.protocol.group.GroupRequest.RemoveMember;
import io.tidemark.internal.protocol.group.GroupRequest.ReserveMemberId;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.ConsumerAssigned;
import io.tidemark.internal.protocol.group.GroupResponse.Joined;
import io.tidemark.internal.protocol.group.GroupResponse.Synced;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Consumers of KIP-848, and classic consumers among other members. */
class KafkaMembersTest {
  private static final int SESSION_MS = 10_000;
  private static final int REBALANCE_MS = 5_000;

  private final CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(4);

  private static List<PartitionId> partitions(Integer... numbers) {
    return Stream.of(numbers).map(CoordinatorFixture::partition).toList();
  }

  private GroupResponse send(
      String id, List<String> topics, String pattern, int epoch, Integer... owned) {
    var member = new ConsumerMembership(id, "", "app", "host", REBALANCE_MS, null, topics, pattern);
    return coordinator.request(
        new ConsumerHeartbeat(GROUP, member, epoch, partitions(owned), SESSION_MS));
  }

  private GroupResponse sendWithSameSubscription(String id, int epoch, Integer... owned) {
    return send(id, /* topics= */ null, /* pattern= */ null, epoch, owned);
  }

  private ConsumerAssigned heartbeat(String id, int epoch, Integer... owned) {
    return (ConsumerAssigned) send(id, List.of("orders"), null, epoch, owned);
  }

  private static List<Integer> numbersOf(ConsumerAssigned assigned) {
    return assigned.partitions().stream().map(PartitionId::partition).sorted().toList();
  }

  private ErrorCode commit(String id, int epoch, int partition) {
    var offset = new CommittedOffset(CoordinatorFixture.partition(partition), 7, 0);
    return coordinator.request(CommitOffsets.ofKafka(GROUP, id, epoch, List.of(offset))).error();
  }

  @Test
  void
      a_commit_with_an_older_member_epoch_is_accepted_only_for_partitions_owned_since_that_epoch() {
    int first = heartbeat("a", ConsumerHeartbeat.JOIN).epoch();
    heartbeat("b", ConsumerHeartbeat.JOIN);
    int revoking = heartbeat("a", first, owning(0, 1, 2, 3)).epoch();
    assertEquals(ErrorCode.NONE, commit("a", first, /* partition= */ 0));
    int revoked = heartbeat("a", revoking, owning(2, 3)).epoch();
    sendWithSameSubscription("b", ConsumerHeartbeat.LEAVE);
    ConsumerAssigned returned = heartbeat("a", revoked, owning(2, 3));
    coordinator.failOver(2);

    assertEquals(List.of(0, 1, 2, 3), numbersOf(returned));
    assertEquals(ErrorCode.NONE, commit("a", first, /* partition= */ 2));
    assertEquals(ErrorCode.STALE_MEMBER_EPOCH, commit("a", revoking, /* partition= */ 0));
    assertEquals(ErrorCode.NONE, commit("a", returned.epoch(), /* partition= */ 0));
    assertEquals(
        ErrorCode.STALE_MEMBER_EPOCH, commit("a", returned.epoch() + 1, /* partition= */ 0));
  }

  @Test
  void a_lost_heartbeat_response_is_repeated_after_a_failover_and_older_member_epochs_are_fenced() {
    int first = heartbeat("a", ConsumerHeartbeat.JOIN).epoch();
    heartbeat("b", ConsumerHeartbeat.JOIN);
    ConsumerAssigned lost = heartbeat("a", first, owning(0, 1, 2, 3));
    coordinator.failOver(2);

    ConsumerAssigned again = heartbeat("a", first, owning(0, 1, 2, 3));

    assertEquals(lost.epoch(), again.epoch());
    assertEquals(List.of(2, 3), numbersOf(again));
    heartbeat("a", again.epoch(), owning(2, 3));
    assertEquals(ErrorCode.FENCED_MEMBER_EPOCH, sendWithSameSubscription("a", first).error());
  }

  @Test
  void revoked_partitions_are_reassigned_even_if_the_previous_heartbeat_response_was_lost() {
    int first = heartbeat("a", ConsumerHeartbeat.JOIN).epoch();
    int other = heartbeat("b", ConsumerHeartbeat.JOIN).epoch();
    int revoking = heartbeat("a", first, owning(0, 1, 2, 3)).epoch();
    heartbeat("a", revoking, owning(1, 2, 3));

    heartbeat("a", revoking, owning(2, 3));

    assertEquals(List.of(0, 1), numbersOf(heartbeat("b", other)));
  }

  private ErrorCode fencingOfTransaction(Group group, String id, int generation) {
    var commit = CommitOffsets.ofKafka(GROUP, id, generation, List.of());
    GroupResponse rejection = OffsetCommitFencing.validate(group, commit, true, 0);
    return rejection == null ? ErrorCode.NONE : rejection.error();
  }

  @Test
  void a_commit_with_a_generation_or_instance_id_but_no_member_id_is_fenced() {
    Group group = new Group(GROUP);
    String instance = ClassicMemberIds.ofInstance("pod");
    assertEquals(ErrorCode.GROUP_ID_NOT_FOUND, fencingOfTransaction(group, "", 5));
    assertEquals(ErrorCode.NONE, commit("made-up", /* epoch= */ -1, /* partition= */ 0));
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit("", /* epoch= */ 5, /* partition= */ 0));
    assertEquals(ErrorCode.NONE, fencingOfTransaction(group, instance, -1));

    group.add("other", 0, List.of("orders"), SESSION_MS);
    group.incrementGeneration();

    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, fencingOfTransaction(group, instance, -1));
    assertEquals(ErrorCode.NONE, fencingOfTransaction(group, "", -1));
  }

  @Test
  void a_native_member_does_not_start_at_an_offset_that_a_transaction_may_still_change() {
    Assigned joined = (Assigned) coordinator.join("native");
    var offset = new CommittedOffset(CoordinatorFixture.partition(0), 7, 0);
    var pending = GroupFixtures.pendingOffset(/* producerId= */ 1, offset);
    var record = new GroupRecord.OffsetsPending(1, GROUP, List.of(pending), List.of());
    coordinator.log.add(new StoredRecord<>(coordinator.log.size(), 1, record));
    coordinator.failOver(2);

    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, coordinator.join("native").error());
    assertEquals(
        ErrorCode.NONE,
        coordinator.heartbeat("native", joined.generation(), joined.version(), owning(0)).error());
  }

  @Test
  void a_member_that_does_not_revoke_within_its_rebalance_timeout_is_removed() {
    int first = heartbeat("a", ConsumerHeartbeat.JOIN).epoch();
    int other = heartbeat("b", ConsumerHeartbeat.JOIN).epoch();
    int revoking = heartbeat("a", first, owning(0, 1, 2, 3)).epoch();
    coordinator.advanceMillis(REBALANCE_MS - 1);
    heartbeat("a", revoking, owning(0, 1, 2, 3));
    assertEquals(List.of(), numbersOf(heartbeat("b", other)));

    coordinator.advanceMillis(1);

    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit("a", revoking, /* partition= */ 2));
    assertEquals(List.of(0, 1, 2, 3), numbersOf(heartbeat("b", other)));
  }

  @Test
  void a_regex_subscription_keeps_its_topics_after_a_failover_and_is_marked_for_matching_again() {
    int epoch =
        ((ConsumerAssigned) send("a", List.of(), /* pattern= */ "o.*", ConsumerHeartbeat.JOIN))
            .epoch();
    coordinator.request(new PatternMatched(GROUP, "a", "o.*", List.of("orders"), 17));
    coordinator.request(new PatternMatched(GROUP, "a", "outdated", List.of(), 18));
    var matched = (ConsumerAssigned) sendWithSameSubscription("a", epoch);
    coordinator.failOver(2);

    var moved =
        (ConsumerAssigned) sendWithSameSubscription("a", matched.epoch(), owning(0, 1, 2, 3));

    assertEquals(List.of(17L, -1L), List.of(matched.matchedAt(), moved.matchedAt()));
    assertEquals(List.of(0, 1, 2, 3), numbersOf(moved));
    assertEquals("o.*", moved.pattern());
  }

  private long join(String id, boolean isNew, Integer... owned) {
    var protocol =
        new ClassicMembership.Protocol("own", ClassicCopier.subscription(partitions(owned)));
    var member =
        new ClassicMembership(id, "app", "host", SESSION_MS, REBALANCE_MS, List.of(protocol));
    return coordinator.send(new JoinGroup(GROUP, isNew, ConsumerProtocol.TYPE, member));
  }

  private Joined joined(String id, boolean isNew, Integer... owned) {
    return (Joined) coordinator.replies.get(join(id, isNew, owned));
  }

  /** As the leader, it assigns these partitions to itself. */
  private List<Integer> sync(String id, int generation, Integer... own) {
    ByteBuffer assignment = ConsumerProtocol.encodeAssignment(Map.of("orders", List.of(own)));
    var synced =
        (Synced) coordinator.request(new SyncGroup(GROUP, id, generation, Map.of(id, assignment)));
    return ConsumerProtocol.decodeAssignment(synced.assignment()).get("orders");
  }

  private ErrorCode classicHeartbeat(String id, int generation) {
    coordinator.advanceMillis(1);
    return coordinator.request(new ClassicHeartbeat(GROUP, id, generation)).error();
  }

  @Test
  void a_native_member_gets_a_partition_only_after_the_cooperative_consumer_has_revoked_it() {
    sync("c", joined("c", /* isNew= */ true).generation(), owning(0, 1, 2, 3));
    assertEquals(Set.of(), partitionNumbers((Assigned) coordinator.join("native")));
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, classicHeartbeat("c", 1));

    assertEquals(Joined.NO_LEADER, joined("c", /* isNew= */ false, owning(0, 1, 2, 3)).leaderId());
    assertEquals(List.of(2, 3), sync("c", /* generation= */ 2));
    coordinator.failOver(2);
    assertEquals(Set.of(), partitionNumbers(coordinator.nextHeartbeat("native")));
    assertEquals(
        List.of(2, 3), sync("c", joined("c", /* isNew= */ false, owning(2, 3)).generation()));

    assertEquals(Set.of(0, 1), partitionNumbers(coordinator.nextHeartbeat("native")));
    assertEquals(ErrorCode.NONE, classicHeartbeat("c", 3));
  }

  @Test
  void a_mixed_group_returns_to_client_side_assignment_when_only_classic_consumers_remain() {
    coordinator.join("native");
    sync("c", joined("c", /* isNew= */ true).generation());

    coordinator.request(new Leave(GROUP, "native"));

    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, classicHeartbeat("c", 1));
    assertEquals("c", joined("c", /* isNew= */ false).leaderId());
    assertEquals(List.of(1), sync("c", /* generation= */ 2, owning(1)));
  }

  @Test
  void a_static_member_that_restarts_while_it_revokes_starts_the_next_rebalance() {
    sync("old#pod", joined("old#pod", /* isNew= */ true, owning(0, 1)).generation(), owning(0));

    assertEquals(2, joined("new#pod", /* isNew= */ true).generation());
  }

  @Test
  void a_reserved_member_id_cannot_rejoin_after_the_member_was_removed() {
    coordinator.request(new ReserveMemberId(GROUP, "c"));
    assertEquals(1, joined("c", /* isNew= */ false).generation());
    coordinator.request(new RemoveMember(GROUP, "c"));

    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        coordinator.replies.get(join("c", /* isNew= */ false)).error());
  }

  @Test
  void a_member_that_sends_no_sync_group_within_the_rebalance_timeout_is_removed() {
    joined("a", /* isNew= */ true);
    long follower = join("b", /* isNew= */ true);
    assertNull(coordinator.replies.get(follower));
    sync("a", joined("a", /* isNew= */ false).generation(), owning(0));

    coordinator.advanceMillis(REBALANCE_MS);

    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, classicHeartbeat("b", 2));
    assertEquals(ErrorCode.REBALANCE_IN_PROGRESS, classicHeartbeat("a", 2));
  }

  @Test
  void deleting_offsets_is_rejected_only_for_topics_that_a_classic_consumer_subscribes_to() {
    joined("c", /* isNew= */ true);
    var other = new PartitionId(GroupSimulation.LOG.topicId(), 0);

    assertEquals(
        ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
        coordinator.request(new DeleteOffsets(GROUP, partitions(0))).error());
    assertEquals(
        ErrorCode.NONE, coordinator.request(new DeleteOffsets(GROUP, List.of(other))).error());
  }

  @Test
  void a_group_without_members_and_offsets_expires_after_ten_minutes() {
    joined("c", /* isNew= */ true);
    coordinator.request(new RemoveMember(GROUP, "c"));
    coordinator.advanceMillis(1);
    coordinator.advanceMillis(599_999);
    assertEquals(ErrorCode.NONE, coordinator.request(new DescribeGroup(GROUP)).error());

    coordinator.advanceMillis(1);

    assertEquals(
        ErrorCode.GROUP_ID_NOT_FOUND, coordinator.request(new DescribeGroup(GROUP)).error());
  }

  @Test
  void the_record_of_a_mixed_group_is_no_larger_than_estimated() {
    IntStream.range(0, 20).forEach(i -> heartbeat("€".repeat(i + 1), ConsumerHeartbeat.JOIN));
    IntStream.range(0, 20).forEach(i -> join("€".repeat(i) + "c", /* isNew= */ true));
    coordinator.advanceMillis(REBALANCE_MS);

    for (var stored : coordinator.log) {
      byte[] bytes = GroupRecordCodec.encode(stored.record());
      assertThat(bytes.length)
          .as(stored::toString)
          .isLessThanOrEqualTo(stored.record().estimatedBytes());
    }
  }

  @Test
  void a_subscription_too_large_for_the_group_record_is_rejected_except_from_classic_consumers() {
    coordinator.with(GroupSettings.DEFAULT.within(256 << 10)).startCoordinator(2, 9_000);

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, coordinator.join("native").error());
    assertEquals(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        send("a", List.of("orders"), /* pattern= */ null, ConsumerHeartbeat.JOIN).error());
    assertEquals(1, joined("c", /* isNew= */ true).generation());
  }

  @Test
  void a_subscription_or_assignment_with_a_forged_array_length_decodes_as_empty() {
    ByteBuffer lying = ByteBuffer.allocate(8).putShort((short) 1).putInt(Integer.MAX_VALUE);

    assertEquals(Optional.empty(), ConsumerProtocol.decodeSubscription(lying.rewind()));
    assertEquals(Map.of(), ConsumerProtocol.decodeAssignment(lying));
  }
}
