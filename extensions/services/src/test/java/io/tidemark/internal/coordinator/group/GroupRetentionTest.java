package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.CoordinatorFixture.partition;
import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GroupRetentionTest {
  private static final GroupSettings FOUR_GROUPS =
      new GroupSettings(
          /* maxGroups= */ 4,
          /* maxMembers= */ 10,
          /* maxMemberBytes= */ 1 << 16,
          CoordinatorSettings.DEFAULT,
          GroupSettings.DEFAULT.offsetsRetentionMs());

  private CoordinatorFixture coordinator = CoordinatorFixture.started(FOUR_GROUPS);

  private static GroupRequest commitOf(String group) {
    return nonMemberCommit(group, List.of(new CommittedOffset(partition(0), 7, 3)));
  }

  private ErrorCode send(GroupRequest request) {
    ErrorCode error = coordinator.request(request).error();
    coordinator.advanceMillis(1);
    return error;
  }

  private void commit(String... groups) {
    for (String group : groups) {
      assertThat(send(commitOf(group))).isEqualTo(ErrorCode.NONE);
    }
  }

  private void commitAs(int principal, String... groups) {
    for (String group : groups) {
      assertThat(send(new GroupRequest.WithPrincipal(principal, commitOf(group))))
          .isEqualTo(ErrorCode.NONE);
    }
  }

  private List<String> groups() {
    var listed =
        (GroupResponse.GroupsListed) coordinator.request(new GroupRequest.ListGroups(0, ""));
    return listed.groups().stream().map(it -> it.id()).toList();
  }

  @Test
  void by_default_offsets_stay_as_long_as_their_topic() {
    commit("a");

    coordinator.advanceMillis(DAYS.toMillis(10_000));
    assertThat(groups()).containsExactly("a");
    coordinator.setTopics(Map.of());
    coordinator.advanceMillis(1);

    assertThat(groups()).isEmpty();
  }

  @Test
  void offsets_in_a_topic_that_the_coordinator_learns_of_late_are_kept() {
    coordinator.setTopics(Map.of());
    commit("a");

    coordinator.advanceMillis(MINUTES.toMillis(9));

    assertThat(groups()).containsExactly("a");
  }

  @Test
  void a_full_coordinator_evicts_the_longest_idle_group_and_warns_even_after_a_failover() {
    commit("a", "c", "b", "d", "a");
    coordinator.failOver(2);

    commit("e");
    coordinator.failOver(3);

    assertThat(groups()).containsExactly("a", "b", "d", "e");
    assertThat(coordinator.warnings).singleElement().asString().contains("Evicted", "'c'");
  }

  @Test
  void a_group_with_members_is_not_evicted() {
    commit(GROUP, "a", "b", "c");
    coordinator.join("member");

    commit("d");

    assertThat(groups()).containsExactlyInAnyOrder(GROUP, "b", "c", "d");
  }

  @Test
  void a_group_without_offsets_is_evicted_before_older_groups_with_offsets() {
    commit("a", "b", "c");
    coordinator.join("member");
    send(new GroupRequest.Leave(GROUP, "member"));

    commit("d");

    assertThat(groups()).containsExactly("a", "b", "c", "d");
    assertThat(coordinator.warnings).isEmpty();
  }

  @Test
  void a_coordinator_without_memory_evicts_the_longest_idle_groups() {
    MemoryBudget memory = new MemoryBudget(1 << 20);
    coordinator.core.chargeMemoryTo(memory.open(MemoryCategory.COORDINATORS, "groups"));
    commit("b", "a", "c");
    MemoryAccount others = memory.open(MemoryCategory.COORDINATORS, "others");
    others.set(others.limit());

    commit("d");

    assertThat(groups()).contains("c", "d").doesNotContain("b");
    assertThat(coordinator.warnings.getFirst()).contains("'b'", "no memory");
  }

  @Test
  void a_principal_at_its_limit_evicts_only_its_own_groups() {
    commit("application");
    commitAs(1, "a", "b", "c", "d");

    assertThat(groups()).containsExactlyInAnyOrder("application", "c", "d");
  }

  @Test
  void the_first_group_of_a_principal_gets_room_in_a_full_coordinator() {
    commit("a", "b", "c", "d");

    commitAs(1, "e");

    assertThat(groups()).containsExactly("b", "c", "d", "e");
  }

  @Test
  void a_request_that_creates_no_group_evicts_none() {
    commit("a", "b", "c", "d");

    send(new GroupRequest.WithPrincipal(1, new GroupRequest.Leave("e", "member")));
    send(nonMemberCommit("e", List.of()));

    assertThat(groups()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void with_an_explicit_retention_a_full_coordinator_rejects_new_groups() {
    coordinator = CoordinatorFixture.started(FOUR_GROUPS.withOffsetsRetention(60_000));
    commit("a", "b", "c", "d");

    assertThat(send(commitOf("e"))).isEqualTo(ErrorCode.GROUP_MAX_SIZE_REACHED);
  }

  @Test
  void a_commit_without_offsets_restarts_an_explicit_retention_even_across_a_failover() {
    coordinator = CoordinatorFixture.started(FOUR_GROUPS.withOffsetsRetention(60_000));
    commit("running", "stopped");
    coordinator.advanceMillis(40_000);

    send(nonMemberCommit("running", List.of()));
    coordinator.failOver(2);
    coordinator.advanceMillis(40_000);

    assertThat(groups()).containsExactly("running");
  }
}
