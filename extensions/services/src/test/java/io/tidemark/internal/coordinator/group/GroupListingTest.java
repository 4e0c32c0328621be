package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.ListGroups;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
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
