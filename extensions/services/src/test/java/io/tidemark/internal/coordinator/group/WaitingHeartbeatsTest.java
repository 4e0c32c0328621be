package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partitionNumbers;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Heartbeats whose responses wait at the coordinator until the member's assignment changes. */
class WaitingHeartbeatsTest {
  private CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(2);

  /** Sends a heartbeat that may wait for a second, and returns the token of its response. */
  private long sendWaiting(String member, Integer... held) {
    Assigned known = coordinator.lastAssignments.get(member);
    return coordinator.send(
        new Heartbeat(
            GROUP,
            member,
            known.generation(),
            known.version(),
            Stream.of(held).map(CoordinatorFixture::partition).toList(),
            List.of("orders"),
            /* sessionTimeoutMs= */ 10_000,
            /* maxWaitMs= */ 1_000));
  }

  private Assigned responseTo(long token) {
    return (Assigned) coordinator.replies.get(token);
  }

  @Test
  void a_heartbeat_without_news_is_answered_when_its_wait_has_passed() {
    coordinator.join("a");
    long token = sendWaiting("a", 0, 1);

    coordinator.advanceMillis(999);
    assertNull(responseTo(token));
    coordinator.advanceMillis(1);

    assertNull(responseTo(token).partitions());
  }

  @Test
  void a_partition_moves_to_a_joining_member_and_back_without_any_time_passing() {
    coordinator.join("a");
    long revoking = sendWaiting("a", 0, 1);
    coordinator.join("b");
    long gaining = sendWaiting("b");
    assertEquals(Set.of(1), partitionNumbers(responseTo(revoking)));
    assertNull(responseTo(gaining));

    coordinator.lastAssignments.put("a", responseTo(revoking));
    long regaining = sendWaiting("a", 1);
    assertEquals(Set.of(0), partitionNumbers(responseTo(gaining)));

    coordinator.request(new Leave(GROUP, "b"));
    assertEquals(Set.of(0, 1), partitionNumbers(responseTo(regaining)));
  }

  @Test
  void a_waiting_member_learns_of_an_assignment_only_when_that_is_committed() {
    coordinator.join("a");
    long token = sendWaiting("a", 0, 1);
    coordinator.pauseLogCommits();

    coordinator.setPartitionCount(3);
    assertNull(responseTo(token));
    coordinator.commitPendingWrite();

    assertEquals(Set.of(0, 1, 2), partitionNumbers(responseTo(token)));
  }

  @Test
  void a_join_does_not_wake_a_member_whose_partitions_stay() {
    coordinator.setPartitionCount(1);
    coordinator.join("a");
    long token = sendWaiting("a", 0);

    Assigned joined = (Assigned) coordinator.join("b");
    assertNull(responseTo(token));
    coordinator.advanceMillis(1_000);

    assertEquals(joined.generation(), responseTo(token).generation());
  }

  @Test
  void a_wait_does_not_extend_the_session_of_a_member_that_has_crashed() {
    coordinator.join("a");
    sendWaiting("a", 0, 1);
    coordinator.advanceMillis(1_000);
    coordinator.advanceMillis(9_000);

    assertEquals(Set.of(0, 1), partitionNumbers((Assigned) coordinator.join("b")));
  }

  @Test
  void a_member_has_one_waiting_heartbeat_which_is_rejected_when_the_member_has_left() {
    coordinator.join("a");
    long first = sendWaiting("a", 0, 1);
    long second = sendWaiting("a", 0, 1);
    assertEquals(ErrorCode.NONE, responseTo(first).error());

    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(1);

    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, coordinator.replies.get(second).error());
  }

  @Test
  void a_coordinator_that_stops_rejects_its_waiting_heartbeats() {
    coordinator.join("a");
    long token = sendWaiting("a", 0, 1);

    coordinator.stop();

    assertEquals(ErrorCode.NOT_COORDINATOR, coordinator.replies.get(token).error());
  }

  @Test
  void waiting_heartbeats_take_at_most_half_of_the_room_for_pending_requests() {
    var log = new CoordinatorSettings(/* maxPendingReplies= */ 2, 256 << 10, 4 << 20, 100);
    coordinator =
        CoordinatorFixture.started(
            new GroupSettings(10, 10, 1 << 10, log, GroupSettings.UNLIMITED_RETENTION));
    coordinator.setPartitionCount(1);
    coordinator.join("a");
    coordinator.join("b");
    coordinator.nextHeartbeat("a", 0);

    assertNull(responseTo(sendWaiting("a", 0)));
    assertEquals(ErrorCode.NONE, responseTo(sendWaiting("b")).error());
  }
}
