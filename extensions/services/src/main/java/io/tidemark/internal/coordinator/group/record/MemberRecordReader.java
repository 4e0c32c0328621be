package io.tidemark.internal.coordinator.group.record;

import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Member;
import io.tidemark.internal.coordinator.group.record.GroupRecord.MembersChanged;
import io.tidemark.internal.protocol.group.ClassicMembership.Assigned;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reassembles the membership of consumer groups while a coordinator replays its log. {@link
 * MemberRecordWriter} splits a change of a large group into several records. A change whose last
 * records were lost in a crash is ignored, so it never takes effect partially.
 */
public final class MemberRecordReader {
  /** The members of a group that is stored in several records, as far as the log has been read. */
  private static final class LargeGroup {
    final Map<String, Member> members = new TreeMap<>();
    final Map<String, Assigned> classic = new LinkedHashMap<>();
    private GroupChanged lastPart;

    LargeGroup(GroupChanged lastPart) {
      this.lastPart = lastPart;
    }

    void apply(MembersChanged part) {
      lastPart = part.group();
      part.removed().forEach(members::remove);
      part.removedClassic().forEach(classic::remove);
      lastPart.members().forEach(it -> members.put(it.id(), it));
      lastPart.classicMembers().forEach(it -> classic.put(MemberRecordWriter.keyOf(it), it));
    }

    GroupChanged toRecord() {
      return lastPart.with(members.values(), classic.values());
    }
  }

  private final Map<String, LargeGroup> groups = new TreeMap<>();
  private final List<MembersChanged> parts = new ArrayList<>();

  /**
   * Processes the next record of the log.
   *
   * @return the group if this record completes a full list of its members. Incremental changes
   *     appear only in {@link #largeGroups}, because rebuilding the group after each one would be
   *     slow
   */
  public Optional<GroupChanged> read(GroupRecord record) {
    if (record instanceof MembersChanged part) {
      return readPart(part);
    }
    if (record instanceof GroupChanged small) {
      groups.remove(small.groupId());
      return Optional.of(small);
    }
    if (record instanceof GroupRecord.GroupExpired expired) {
      groups.remove(expired.groupId());
    }
    return Optional.empty();
  }

  /**
   * Collects one part of a membership change, and applies the change after its last part. Returns
   * the group if that change lists all members.
   */
  private Optional<GroupChanged> readPart(MembersChanged part) {
    if (part.index() == 0) {
      parts.clear();
    }
    parts.add(part);
    if (parts.size() < part.parts()) {
      return Optional.empty();
    }
    String id = part.group().groupId();
    if (part.whole()) {
      groups.put(id, new LargeGroup(part.group()));
    }
    LargeGroup group = groups.get(id);
    // If the group is unknown, its earlier records were deleted, and a complete rewrite follows
    // later in the log.
    if (group == null) {
      return Optional.empty();
    }
    parts.forEach(group::apply);
    return part.whole() ? Optional.of(group.toRecord()) : Optional.empty();
  }

  /** Returns the current membership of each group that is stored in several records. */
  public List<GroupChanged> largeGroups() {
    return groups.values().stream().map(LargeGroup::toRecord).toList();
  }

  public void clear() {
    groups.clear();
    parts.clear();
  }
}
