package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteGroup;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.DescribeGroup;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse.GroupDescribed;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupAdministrationTest {
  private final CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(1);
  private final DeleteOffsets deleteOffsets =
      new DeleteOffsets(GROUP, List.of(CoordinatorFixture.partition(0)));

  private void commitAllAndFailOver() {
    coordinator.commitPendingWrite();
    coordinator.commitPendingWrite();
    coordinator.failOver(2);
  }

  @Test
  void deleting_a_group_or_its_offsets_is_rejected_while_it_has_members() {
    coordinator.join("a");
    assertEquals(ErrorCode.NON_EMPTY_GROUP, coordinator.request(new DeleteGroup(GROUP)).error());
    assertEquals(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC, coordinator.request(deleteOffsets).error());
  }

  @Test
  void an_offset_can_be_deleted_while_its_commit_is_still_being_written() {
    coordinator.pauseLogCommits();
    coordinator.commitAsNonMember(CoordinatorFixture.partition(0), /* offset= */ 7);
    coordinator.commitAsNonMember(CoordinatorFixture.partition(0), /* offset= */ 8);
    coordinator.send(deleteOffsets);
    commitAllAndFailOver();
    assertEquals(
        ErrorCode.GROUP_ID_NOT_FOUND, coordinator.request(new DescribeGroup(GROUP)).error());
  }

  @Test
  void a_pending_group_deletion_does_not_delete_a_new_group_with_the_same_id() {
    coordinator.pauseLogCommits();
    coordinator.commitAsNonMember(CoordinatorFixture.partition(0), /* offset= */ 7);
    coordinator.join("a");
    coordinator.send(new Leave(GROUP, "a"));
    coordinator.send(new DeleteGroup(GROUP));
    coordinator.join("b");
    commitAllAndFailOver();
    assertEquals(
        "b",
        ((GroupDescribed) coordinator.request(new DescribeGroup(GROUP))).members().get(0).id());
    assertEquals(
        List.of(), ((OffsetsFetched) coordinator.request(new FetchOffsets(GROUP))).offsets());
  }

  @Test
  void a_commit_is_rejected_if_the_groups_offsets_would_no_longer_fit_into_one_record() {
    coordinator.setPartitionCount(300);
    List<ErrorCode> errors =
        IntStream.range(0, 300).mapToObj(this::commitWithMetadata).distinct().toList();

    assertEquals(List.of(ErrorCode.NONE, ErrorCode.INVALID_COMMIT_OFFSET_SIZE), errors);
    assertEquals(ErrorCode.NONE, commitWithMetadata(0));
  }

  private ErrorCode commitWithMetadata(int partition) {
    var offset =
        new CommittedOffset(CoordinatorFixture.partition(partition), 1, 1, "m".repeat(4_096));
    return coordinator.request(nonMemberCommit(GROUP, List.of(offset))).error();
  }

  @Test
  void offsets_of_deleted_topics_do_not_count_against_the_groups_size_limit() {
    assertEquals(ErrorCode.NONE, commitWithMetadata(0));
    for (int i = 0; i < 100; i++) {
      var offset =
          new CommittedOffset(new PartitionId(new UUID(99, i), 0), 1, 1, "m".repeat(4_096));
      assertEquals(
          ErrorCode.NONE, coordinator.request(nonMemberCommit(GROUP, List.of(offset))).error());
    }
    assertTrue(
        ((OffsetsFetched) coordinator.request(new FetchOffsets(GROUP)))
            .offsets().stream()
                .anyMatch(it -> it.partition().equals(CoordinatorFixture.partition(0))));
  }
}
