package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partition;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupChangeCall;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A copy of an operator's request reaches the coordinator after the group has made progress. */
class LateGroupChangesTest {
  private static final GroupRequest.Change RESET =
      new GroupRequest.CommitOffsets(
          GROUP, "", 0, 0, 0, List.of(new CommittedOffset(partition(0), 0, -1)));
  private static final long PROGRESS = 500;

  private final CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(4);
  private int calls;

  static List<GroupRequest.Change> changes() {
    return List.of(
        RESET,
        new GroupRequest.DeleteGroup(GROUP),
        new GroupRequest.DeleteOffsets(GROUP, List.of(partition(0))));
  }

  @BeforeEach
  void createGroup() {
    coordinator.commitAsNonMember(partition(0), 100);
  }

  @ParameterizedTest
  @MethodSource("changes")
  void a_copy_of_a_completed_change_has_no_effect(GroupRequest.Change change) {
    GroupChangeCall call = begin(change);
    assertThat(complete(call)).isEqualTo(ErrorCode.NONE);
    assertThat(offsets()).doesNotContain(100L);
    coordinator.commitAsNonMember(partition(0), PROGRESS);

    coordinator.request(call.request());
    coordinator.request(new GroupRequest.WithPrincipal(7, call.request()));
    coordinator.advanceMillis(ChangeTicket.LIFETIME.toMillis());
    coordinator.request(call.request());
    coordinator.failOver(2);
    coordinator.request(call.request());

    assertThat(offsets()).containsExactly(PROGRESS);
  }

  @ParameterizedTest
  @MethodSource("changes")
  void a_copy_of_a_rejected_change_has_no_effect_after_the_members_have_left(
      GroupRequest.Change change) {
    coordinator.join("reader");
    GroupChangeCall call = begin(change);
    ErrorCode rejection = complete(call);
    coordinator.request(new GroupRequest.Leave(GROUP, "reader"));

    assertThat(coordinator.request(call.request()).error())
        .isEqualTo(rejection)
        .isNotEqualTo(ErrorCode.NONE);
    assertThat(offsets()).containsExactly(100L);
  }

  @Test
  void a_copy_has_no_effect_after_its_change_was_forgotten_for_lack_of_room() {
    GroupChangeCall first = begin(RESET);
    complete(first);
    for (int i = 0; i < GroupChangeDeduplicator.MAX_REMEMBERED; i++) {
      coordinator.advanceMillis(1);
      complete(begin(RESET));
    }
    coordinator.commitAsNonMember(partition(0), PROGRESS);

    assertThat(coordinator.request(first.request()))
        .isInstanceOf(GroupResponse.TicketExpired.class);
    assertThat(offsets()).containsExactly(PROGRESS);
  }

  @Test
  void a_call_continues_with_the_next_coordinator_and_ignores_responses_to_its_old_ticket() {
    GroupChangeCall call = begin(RESET);
    assertThat(step(call)).isFalse();
    GroupRequest withOldTicket = call.request();
    coordinator.failOver(2);

    assertThat(complete(call)).isEqualTo(ErrorCode.NONE);
    assertThat(offsets()).containsExactly(0L);
    assertThat(call.handleResponse(withOldTicket, new GroupResponse.Done(ErrorCode.NONE)))
        .isFalse();
  }

  @Test
  void a_change_travels_without_a_ticket_to_a_coordinator_that_knows_none() {
    GroupChangeCall call = begin(RESET);

    call.handleResponse(call.request(), coordinator.request(new GroupRequest.DescribeGroup(GROUP)));

    assertThat(call.request()).isEqualTo(RESET);
  }

  private GroupChangeCall begin(GroupRequest.Change change) {
    return new GroupChangeCall(new UUID(1, calls++), change);
  }

  private boolean step(GroupChangeCall call) {
    return call.handleResponse(call.request(), coordinator.request(call.request()));
  }

  private ErrorCode complete(GroupChangeCall call) {
    for (int i = 0; i < 3; i++) {
      GroupResponse response = coordinator.request(call.request());
      if (call.handleResponse(call.request(), response)) {
        return response.error();
      }
    }
    throw new AssertionError("the call does not complete");
  }

  private List<Long> offsets() {
    var fetched =
        (GroupResponse.OffsetsFetched) coordinator.request(new GroupRequest.FetchOffsets(GROUP));
    return fetched.offsets().stream().map(CommittedOffset::offset).toList();
  }
}
