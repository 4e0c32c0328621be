package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Builds a group coordinator's response to a request to list its consumer groups, with their
 * members and committed offsets. The list is returned in pages, because the same actor handles the
 * consumers' heartbeats, which would otherwise wait behind a long listing.
 */
final class GroupListing {
  /**
   * A page ends with the group that brings its total of groups, members, offsets and topics to this
   * number.
   */
  static final int PAGE_ENTRIES = 1_000;

  /** A long group ID counts as one more entry per this many characters. */
  private static final int ENTRY_BYTES = 64;

  private GroupListing() {}

  /**
   * Lists as many of the given groups as fit into one page. The response says whether more groups
   * remain.
   */
  static GroupsListed firstPage(
      Collection<Group> groups, Map<String, TopicIdAndPartitionCount> topics, long nowNanos) {
    List<ListedGroup> page = new ArrayList<>();
    Iterator<Group> rest = groups.iterator();
    for (int entries = 0; entries < PAGE_ENTRIES && rest.hasNext(); ) {
      Group group = rest.next();
      if (group.exists()) {
        ListedGroup listed = describe(group, topics, nowNanos);
        page.add(listed);
        // The empty ID asks for the first page, so no page may end with that group.
        if (!group.id.isEmpty()) {
          entries +=
              1
                  + group.id.length() / ENTRY_BYTES
                  + listed.members().size()
                  + group.offsets.size()
                  + listed.topicIds().size();
        }
      }
    }
    return new GroupsListed(ErrorCode.NONE, page, rest.hasNext());
  }

  private static ListedGroup describe(
      Group group, Map<String, TopicIdAndPartitionCount> topics, long nowNanos) {
    return new ListedGroup(
        group.id,
        membersOf(group, topics),
        group.offsets.values().stream()
            .filter(it -> it.offset() >= 0)
            .map(it -> new CommittedOffset(it.partition(), it.offset(), it.leaderEpoch()))
            .toList(),
        group.state(),
        group.protocolType(),
        group.consumerEpoch(),
        group.readTopicIds(topics),
        group.activity.sinceJoinMs(nowNanos));
  }

  /**
   * Lists the members with their partitions. Classic members that are not consumers are listed
   * without partitions, because the coordinator cannot parse their assignments.
   */
  static List<ListedMember> membersOf(Group group, Map<String, TopicIdAndPartitionCount> topics) {
    List<ListedMember> all = new ArrayList<>();
    group.members.values().stream()
        .filter(it -> !it.isProxy())
        .forEach(it -> all.add(new ListedMember(it.id, List.copyOf(it.held))));
    if (group.classic() != null) {
      boolean isReadable = group.protocolType().equals(ConsumerProtocol.TYPE);
      MixedProtocolGroup mixed = new MixedProtocolGroup(group, topics);
      for (var each : group.classic().members()) {
        all.add(
            new ListedMember(
                each.member().id(),
                isReadable ? List.copyOf(mixed.assignmentOf(each)) : List.of()));
      }
    }
    return all;
  }
}
