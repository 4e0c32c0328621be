package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.CoordinatorFixture.GROUP;
import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupRequest.ListGroups;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupListingTest {
  private static final PartitionId PARTITION = CoordinatorFixture.partition(0);
  private final CoordinatorFixture coordinator = CoordinatorFixture.withPartitions(1);

  private GroupsListed after(String group) {
    return (GroupsListed) coordinator.request(new ListGroups(0, group));
  }

  @Test
  void members_are_listed_with_their_partitions() {
    coordinator.join("a");

    assertEquals(
        List.of(new ListedMember("a", List.of(PARTITION))), after("").groups().get(0).members());
  }

  @Test
  void a_group_whose_member_has_left_keeps_its_topics_and_the_time_of_the_join_for_a_while() {
    coordinator.join("a");
    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(30_000);

    ListedGroup group = after("").groups().getFirst();
    assertEquals(List.of(PARTITION.topicId()), group.topicIds());
    assertEquals(30_000, group.sinceJoinMs());
  }

  @Test
  void a_join_is_forgotten_after_ten_minutes_and_is_not_repeated_by_a_failover() {
    coordinator.commitAsNonMember(PARTITION, 7);
    coordinator.join("a");
    coordinator.request(new Leave(GROUP, "a"));
    coordinator.advanceMillis(601_000);
    assertEquals(List.of(), after("").groups().getFirst().topicIds());

    coordinator.failOver(2);
    coordinator.commitAsNonMember(PARTITION, 8);
    assertEquals(0, after("").groups().getFirst().sinceJoinMs());
  }

  @Test
  void a_long_group_listing_is_split_into_pages_that_add_up_to_the_number_of_groups() {
    List<CommittedOffset> offsets = List.of(new CommittedOffset(PARTITION, 7, 1));
    for (int i = 0; i < GroupListing.PAGE_ENTRIES; i++) {
      coordinator.request(nonMemberCommit("g" + i, offsets));
    }

    GroupsListed first = after("");
    GroupsListed second = after(first.groups().get(first.groups().size() - 1).id());

    assertTrue(first.more());
    assertFalse(second.more());
    assertEquals(GroupListing.PAGE_ENTRIES, first.groups().size() + second.groups().size());
    assertEquals(offsets, second.groups().get(0).offsets());
  }
}
