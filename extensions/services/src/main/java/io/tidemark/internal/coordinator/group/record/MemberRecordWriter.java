package io.tidemark.internal.coordinator.group.record;

import io.tidemark.internal.coordinator.group.record.GroupRecord.ClassicState;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Member;
import io.tidemark.internal.coordinator.group.record.GroupRecord.MembersChanged;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership.Assigned;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Turns a consumer group's membership into records for the coordinator's log.
 *
 * <p>A small group is written as one record. A large group may exceed the maximum record size, so
 * it is split into parts, and later changes contain only the members that differ. {@code
 * MemberRecordReader} reassembles the group.
 *
 * <p>Invariant: records must be appended to the log in the order in which this class creates them,
 * because each change is relative to the previous one.
 */
public final class MemberRecordWriter {
  private final int maxPartBytes;

  /** The large groups as this coordinator has last written them. */
  private final Map<String, GroupChanged> written = new HashMap<>();

  private static final class Part {
    final List<Member> members = new ArrayList<>();
    final List<Assigned> classic = new ArrayList<>();
    final List<String> removed = new ArrayList<>();
    final List<String> removedClassic = new ArrayList<>();
    int bytes;
  }

  /**
   * Creates a writer whose first write of each group contains all members.
   *
   * @param maxPartBytes the maximum total size of the members in one record; a larger member gets a
   *     record of its own
   */
  public MemberRecordWriter(int maxPartBytes) {
    this.maxPartBytes = maxPartBytes;
  }

  /**
   * Makes the group's next write contain all members, so that it does not depend on earlier
   * records.
   */
  public void forget(String groupId) {
    written.remove(groupId);
  }

  /**
   * Returns the records to append for a group's new membership: the given record for a small group,
   * and otherwise the parts of the change.
   */
  public List<GroupRecord> recordsOf(GroupChanged group) {
    GroupChanged last = written.remove(group.groupId());
    boolean whole =
        last == null
            || group.members().size() + group.classicMembers().size() <= 1
            || !keepsOrder(last, group);
    GroupChanged base = last == null || whole ? group.with(List.of(), List.of()) : last;
    List<Part> parts = difference(base, group);
    if (whole && parts.size() == 1) {
      return List.of(group);
    }
    written.put(group.groupId(), group);
    List<GroupRecord> records = new ArrayList<>();
    for (Part part : parts) {
      records.add(
          new MembersChanged(
              group.epoch(),
              records.size(),
              parts.size(),
              whole,
              group.with(part.members, part.classic),
              part.removed,
              part.removedClassic));
    }
    return records;
  }

  /**
   * Returns a key that survives a static member's restart, so that the member keeps its position in
   * the list.
   */
  static String keyOf(Assigned classic) {
    return ClassicMemberIds.stablePartOf(classic.member().id());
  }

  /**
   * Returns whether an incremental change can reproduce the order of the classic members, which
   * determines the group leader. The reader can add new members only at the end.
   */
  private static boolean keepsOrder(GroupChanged before, GroupChanged after) {
    List<String> newOrder = after.classicMembers().stream().map(MemberRecordWriter::keyOf).toList();
    List<String> kept =
        before.classicMembers().stream()
            .map(MemberRecordWriter::keyOf)
            .filter(new HashSet<>(newOrder)::contains)
            .toList();
    return newOrder.subList(0, kept.size()).equals(kept);
  }

  /**
   * Returns the added, changed and removed members, split into parts that each fit into a record.
   */
  private List<Part> difference(GroupChanged before, GroupChanged after) {
    List<Part> parts = new ArrayList<>(List.of(new Part()));
    compare(
        before.members(),
        after.members(),
        Member::id,
        member -> reserveSpace(parts, member.estimatedBytes()).members.add(member),
        id -> reserveSpace(parts, EncodedStringSize.of(List.of(id))).removed.add(id));
    compare(
        before.classicMembers(),
        after.classicMembers(),
        MemberRecordWriter::keyOf,
        member -> reserveSpace(parts, ClassicState.sizeOf(member)).classic.add(member),
        id -> reserveSpace(parts, EncodedStringSize.of(List.of(id))).removedClassic.add(id));
    return parts;
  }

  /** Matches two lists by key, and reports each new or changed element and each removed key. */
  private static <T> void compare(
      List<T> before,
      List<T> after,
      Function<T, String> key,
      Consumer<T> changed,
      Consumer<String> removed) {
    Map<String, T> unmatched = new LinkedHashMap<>();
    before.forEach(it -> unmatched.put(key.apply(it), it));
    for (T each : after) {
      if (!each.equals(unmatched.remove(key.apply(each)))) {
        changed.accept(each);
      }
    }
    unmatched.keySet().forEach(removed);
  }

  /**
   * Reserves space in the last part, or in a new part if the last is full, and returns that part.
   */
  private Part reserveSpace(List<Part> parts, int bytes) {
    Part part = parts.get(parts.size() - 1);
    if (part.bytes > 0 && part.bytes + bytes > maxPartBytes) {
      part = new Part();
      parts.add(part);
    }
    part.bytes += bytes;
    return part;
  }
}
