package io.tidemark.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.GroupResponse.GroupsListed;
import io.tidemark.protocol.GroupResponse.ListedGroup;
import io.tidemark.protocol.GroupResponse.ListedMember;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/** Lists groups in pages, so that heartbeats do not wait behind a long listing. */
final class GroupListing {
  /** A page ends after the group with which it reaches so many groups, members and offsets. */
  static final int PAGE_ENTRIES = 1_000;

  private GroupListing() {}

  static GroupsListed firstPage(Collection<Group> groups) {
    List<ListedGroup> page = new ArrayList<>();
    Iterator<Group> rest = groups.iterator();
    for (int entries = 0; entries < PAGE_ENTRIES && rest.hasNext(); ) {
      Group group = rest.next();
      if (!group.isEmpty()) {
        ListedGroup listed = describe(group);
        page.add(listed);
        entries += 1 + listed.members().size() + group.offsets.size();
      }
    }
    return new GroupsListed(ErrorCode.NONE, page, rest.hasNext());
  }

  private static ListedGroup describe(Group group) {
    return new ListedGroup(
        group.id,
        membersOf(group),
        group.offsets.values().stream()
            .map(it -> new CommittedOffset(it.partition(), it.offset(), it.leaderEpoch()))
            .toList(),
        group.state(),
        group.protocolType());
  }

  /** The coordinator cannot read which partitions the members of a classic group have. */
  static List<ListedMember> membersOf(Group group) {
    return group.classic == null
        ? group.members.values().stream()
            .map(it -> new ListedMember(it.id, List.copyOf(it.held)))
            .toList()
        : group.classic.members().stream()
            .map(it -> new ListedMember(it.member().id(), List.of()))
            .toList();
  }
}
