package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.GroupFixtures.joinRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** 1,000 members on 100 topics, with Akka's default frame size. */
class WideGroupTest {
  private static final int MEMBERS = 1_000;
  private static final int BATCH_BYTES = 250 << 10;
  private static final List<String> TOPICS =
      IntStream.range(100, 200)
          .mapToObj(i -> "production.changes.of.all.shops.table-" + i + ".v1")
          .toList();

  private final CoordinatorFixture coordinator =
      new CoordinatorFixture().with(GroupSettings.DEFAULT.within(BATCH_BYTES));

  @BeforeEach
  void lead() {
    coordinator.startCoordinator(1, 4);
    coordinator.setTopics(
        TOPICS.stream()
            .collect(
                Collectors.toMap(
                    it -> it, it -> new TopicIdAndPartitionCount(new UUID(1, it.hashCode()), 10))));
  }

  private GroupResponse.GroupDescribed described() {
    return (GroupResponse.GroupDescribed)
        coordinator.request(new GroupRequest.DescribeGroup(GROUP));
  }

  /** No two subscriptions are equal, as with sticky assignors. */
  private long joinClassic(int number, boolean isNew) {
    ByteBuffer subscription = ByteBuffer.allocate(EncodedStringSize.of(TOPICS)).putInt(0, number);
    var protocols =
        Stream.of("range", "cooperative-sticky")
            .map(it -> new ClassicMembership.Protocol(it, subscription))
            .toList();
    return coordinator.send(
        new GroupRequest.JoinGroup(
            GROUP,
            isNew,
            "test",
            new ClassicMembership("m" + number, "app", "host", 10_000, 10_000, protocols)));
  }

  private static ConsumerMembership consumerOfAllTopics(String id) {
    return new ConsumerMembership(
        id,
        /* instanceId= */ "",
        "app",
        "host",
        /* rebalanceTimeoutMs= */ 10_000,
        /* assignor= */ null,
        TOPICS,
        /* pattern= */ null);
  }

  private void formClassic(int members) {
    IntStream.range(0, members).forEach(it -> joinClassic(it, true));
    var joined = (GroupResponse.Joined) coordinator.replies.get(joinClassic(0, false));
    assertEquals(members, joined.members().size());
    assertEquals(
        ErrorCode.NONE,
        coordinator
            .request(new GroupRequest.SyncGroup(GROUP, "m0", joined.generation(), joined.members()))
            .error());
  }

  private void failOverWithASmallLog() {
    var sizes =
        coordinator.log.stream().mapToInt(it -> it.record().estimatedBytes()).summaryStatistics();
    assertThat(sizes.getMax()).as(sizes::toString).isLessThan(BATCH_BYTES);
    assertThat(sizes.getSum()).as(sizes::toString).isLessThan(100 << 20);
    coordinator.failOver(2);
    assertEquals(MEMBERS, described().members().size());
  }

  @Test
  @Tag("long")
  void a_group_of_1000_classic_members_survives_a_coordinator_failover() {
    formClassic(MEMBERS);
    var before = described();

    failOverWithASmallLog();

    assertEquals(before, described());
  }

  @Test
  @Tag("long")
  void a_group_of_1000_kip_848_and_native_members_survives_a_coordinator_failover() {
    for (int i = 0; i < MEMBERS / 2; i++) {
      var consumer = consumerOfAllTopics("c" + i);
      assertEquals(
          ErrorCode.NONE,
          coordinator
              .request(
                  new GroupRequest.ConsumerHeartbeat(
                      GROUP,
                      consumer,
                      /* epoch= */ 0,
                      /* owned= */ List.of(),
                      /* sessionTimeoutMs= */ 10_000))
              .error());
      assertEquals(ErrorCode.NONE, coordinator.request(joinRequest("n" + i, TOPICS)).error());
    }

    failOverWithASmallLog();
  }

  /** Otherwise the retries of a slow wave of joins take as long again, and time out for ever. */
  @Test
  void a_retried_join_gets_its_partitions_in_a_new_member_epoch_without_another_rebalance() {
    var consumer = consumerOfAllTopics("c");
    var join =
        new GroupRequest.ConsumerHeartbeat(
            GROUP,
            consumer,
            /* epoch= */ 0,
            /* owned= */ List.of(),
            /* sessionTimeoutMs= */ 10_000);
    var other = joinRequest("n", TOPICS);
    var first = (GroupResponse.ConsumerAssigned) coordinator.request(join);
    var before = (GroupResponse.Assigned) coordinator.request(other);

    var second = (GroupResponse.ConsumerAssigned) coordinator.request(join);

    var after = (GroupResponse.Assigned) coordinator.request(other);
    assertThat(second.epoch()).isGreaterThan(first.epoch());
    assertEquals(500, second.partitions().size());
    assertEquals(500, after.partitions().size());
    assertEquals(before.generation(), after.generation());
  }

  @Test
  void a_multi_record_group_change_is_ignored_after_a_failover_if_its_last_record_is_lost() {
    formClassic(20);
    coordinator.log.remove(coordinator.log.size() - 1);

    for (int epoch = 2; epoch <= 3; epoch++) {
      coordinator.failOver(epoch);
      assertEquals(GroupState.PREPARING_REBALANCE, described().state());
      assertEquals(
          20,
          described().classicMembers().stream()
              .filter(it -> !it.assignment().hasRemaining())
              .count());
    }
  }

  @Test
  void
      a_group_leader_that_leaves_and_rejoins_within_one_write_is_the_last_member_after_a_failover() {
    formClassic(20);
    coordinator.pauseLogCommits();
    coordinator.send(new GroupRequest.RemoveMember(GROUP, "m5"));
    coordinator.send(new GroupRequest.RemoveMember(GROUP, "m0"));
    joinClassic(0, true);
    coordinator.commitPendingWrite();
    coordinator.commitPendingWrite();

    coordinator.failOver(2);

    assertEquals("m0", described().members().get(18).id());
  }
}
