package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupPrincipalLimitsTest {
  /** With an explicit retention, no group is evicted. */
  private final CoordinatorFixture coordinator =
      CoordinatorFixture.started(GroupSettings.DEFAULT.withOffsetsRetention(60_000));

  private ErrorCode commit(int principal, String group) {
    var offset = new CommittedOffset(CoordinatorFixture.partition(0), 7, 3);
    var commit = nonMemberCommit(group, List.of(offset));
    return coordinator.request(new GroupRequest.WithPrincipal(principal, commit)).error();
  }

  private int createGroupsUpToLimit() {
    int created = 0;
    while (commit(1, "greedy-" + created) == ErrorCode.NONE) {
      created++;
    }
    return created;
  }

  @Test
  void
      a_principal_is_limited_to_half_of_the_maximum_groups_even_after_a_log_rewrite_and_failover() {
    assertEquals(GroupSettings.DEFAULT.maxGroups() / 2, createGroupsUpToLimit());
    // Until a rewrite of the log has replaced the first records of the owners.
    long first = coordinator.log.get(coordinator.log.size() - 1).offset();
    for (int i = 0; i < 1_000_000 && coordinator.deletedBefore <= first; i++) {
      commit(1, "greedy-0");
    }
    assertThat(coordinator.deletedBefore).isGreaterThan(first);

    coordinator.failOver(2);

    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, commit(1, "more"));
    assertEquals(ErrorCode.NONE, commit(1, "greedy-0"));
    assertEquals(ErrorCode.NONE, commit(2, "modest"));
  }

  @Test
  void a_deleted_group_no_longer_counts_against_its_principals_limit() {
    createGroupsUpToLimit();

    coordinator.request(new GroupRequest.DeleteGroup("greedy-0"));
    coordinator.advanceMillis(1);

    assertEquals(ErrorCode.NONE, commit(1, "more"));
    assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, commit(1, "even more"));
  }
}
