package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.PrincipalLimits;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupExpired;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupIdle;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsCommitted;
import io.tidemark.internal.coordinator.group.record.MemberRecordWriter;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Holds all consumer groups of one group coordinator, enforces their size limits, and removes
 * unused groups and members whose heartbeats have stopped. The handlers for the three group
 * protocols and for offset commits work on the same groups through this class.
 *
 * <p>Each change takes effect in memory at once and is queued for the coordinator's log. The
 * enclosing {@code Coordinator} delays responses until the change is committed.
 */
final class GroupRegistry {
  /** The estimated heap size of a group without members and offsets. */
  private static final int GROUP_BYTES = 1 << 10;

  /** The estimated heap size of members and offsets, as a multiple of their size in the log. */
  private static final int HEAP_RATIO = 3;

  private final int epoch;
  private final GroupSettings settings;
  private final CoordinatorLog<GroupRecord> log;
  private final MemberRecordWriter memberWriter;
  private final PrincipalLimits owners = new PrincipalLimits();
  private final GroupRetention retention;
  private final TreeMap<String, Group> groups = new TreeMap<>();

  /** The IDs of the groups for which a membership record is queued but not yet written. */
  private final Set<String> queuedGroupIds = new HashSet<>();

  private Map<String, TopicIdAndPartitionCount> topics = Map.of();
  private int partitionsOfAllTopics;
  private long lastAssignmentVersion;

  /** All assignment versions that this coordinator issues are above this value. */
  private long baseVersion;

  /**
   * Creates an empty registry for the coordinator with this leader epoch.
   *
   * @param log receives the records to write; each record is created when it is written
   */
  GroupRegistry(int epoch, GroupSettings settings, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.settings = settings;
    this.log = log;
    this.retention = new GroupRetention(settings, owners);
    this.memberWriter =
        new MemberRecordWriter(
            Math.min(settings.maxMemberBytes(), settings.log().appendBytes() / 8));
  }

  void load(GroupChanged record) {
    Group group = groups.computeIfAbsent(record.groupId(), Group::new);
    group.restore(record);
  }

  void load(OffsetsCommitted record) {
    Group group = groups.computeIfAbsent(record.groupId(), Group::new);
    group.putOffsets(record.offsets());
  }

  void load(GroupIdle record) {
    Group group = groups.computeIfAbsent(record.groupId(), Group::new);
    // Members may have joined before this record was written.
    if (group.hasMembers()) {
      group.markActive();
    } else {
      group.markIdle(record.sinceMs());
    }
  }

  void load(GroupExpired record) {
    groups.remove(record.groupId());
  }

  /**
   * Computes the assignments and starts the sessions after the log has been replayed. All members
   * get a full session, because the time of their last heartbeat is unknown.
   *
   * @param newBaseVersion a value above all assignment versions of earlier coordinators
   */
  void resumeAfterLoad(long newBaseVersion, long nowNanos) {
    baseVersion = newBaseVersion;
    lastAssignmentVersion = newBaseVersion;
    for (Group group : groups.values()) {
      for (Group.Member member : group.members.values()) {
        member.recordHeartbeat(nowNanos);
        if (member.consumer() != null) {
          member.consumer().updateRevocationDeadline(nowNanos);
        }
      }
      recomputeAssignment(group);
      if (group.classic() != null) {
        group.classic().resumeAfterLoad(nowNanos);
      }
      group.activity.resumeAfterLoad();
    }
  }

  long heapBytes() {
    return HEAP_RATIO * groups.values().stream().mapToLong(GroupRegistry::bytesOf).sum();
  }

  /** Returns the size of a group, in the unit of {@link #reserveHeap}: bytes in the log. */
  private static long bytesOf(Group group) {
    return overheadBytes(group)
        + group.membershipBytes()
        + group.assignmentBytes()
        + group.offsetBytesWith(List.of());
  }

  /**
   * Returns the used fraction of each limit. For a limit that applies per group, the largest group
   * counts.
   */
  Map<CapacityLimit, Double> usedRatios(double groupCountRatio) {
    return Map.of(
        CapacityLimit.GROUPS,
        groupCountRatio,
        CapacityLimit.GROUP_MEMBERS,
        maxOverGroups(Group::memberCount) / settings.maxMembers(),
        CapacityLimit.GROUP_BYTES,
        maxOverGroups(it -> Math.max(it.membershipBytes(), it.assignmentBytes()))
            / GroupSettings.MAX_GROUP_BYTES,
        CapacityLimit.GROUP_PARTITIONS,
        maxOverGroups(it -> countPartitions(it.subscribedTopics())) / settings.maxPartitions(),
        CapacityLimit.GROUP_OFFSETS,
        maxOverGroups(it -> it.offsetBytesWith(List.of())) / settings.maxOffsetBytes());
  }

  private double maxOverGroups(ToLongFunction<Group> size) {
    return (double) groups.values().stream().mapToLong(size).max().orElse(0);
  }

  /**
   * Returns the fixed overhead of a group, in the unit of {@link #reserveHeap}: bytes in the log.
   */
  private static long overheadBytes(Group group) {
    return (long) GROUP_BYTES / HEAP_RATIO + group.id.length();
  }

  /**
   * Reserves heap for a group whose records grow by this many bytes. If the node has none left, the
   * group takes over the heap of evicted groups. Returns the rejection, or null on success.
   */
  @Nullable Failed reserveHeap(String groupId, long bytes) {
    String rejection = log.reserveHeap(HEAP_RATIO * bytes);
    if (rejection == null) {
      return null;
    }
    List<Group> candidates =
        retention
            .evictableForHeap(groupId, groups.values())
            .sorted(retention.evictionOrder())
            .toList();
    long freedBytes = 0;
    for (int i = 0; i < candidates.size(); i++) {
      freedBytes += bytesOf(candidates.get(i));
      if (freedBytes >= bytes) {
        candidates.subList(0, i + 1).forEach(it -> evict(it, groupId, "has no memory left"));
        return null;
      }
    }
    return new Failed(ErrorCode.GROUP_MAX_SIZE_REACHED, rejection);
  }

  private void evict(Group group, String forGroupId, String reason) {
    if (retention.hasUsableOffsets(group)) {
      log.warn(
          "Evicted consumer group '%s' with its offsets to make room for group '%s', because the coordinator %s. The group was idle since %s. If it returns, it starts like a new group, and may process its topics again. To prevent evictions, delete the groups that you no longer need"
              .formatted(group.id, forGroupId, reason, Instant.ofEpochMilli(group.idleSinceMs())));
    }
    delete(group);
  }

  /** Returns the idle group that a new group with this ID would evict if it found no room. */
  Optional<Group> groupToReplace(String newGroupId) {
    return retention.replaceableBy(newGroupId, groups.values()).min(retention.evictionOrder());
  }

  /** Enables or suspends the expiry and the eviction of unused groups. */
  void setExpiryEnabled(boolean enabled) {
    retention.setEnabled(enabled);
  }

  /** Returns the principals that have created the groups. */
  PrincipalLimits owners() {
    return owners;
  }

  /**
   * Returns whether a new group fits into the coordinator and into its owner's share. The owner
   * must already have been charged for the group.
   */
  boolean hasRoomFor(String newGroupId) {
    int freeCount = settings.maxGroups() - groups.size();
    return freeCount > 0 && owners.countOf(owners.principalOf(newGroupId)) <= freeCount;
  }

  Set<String> ids() {
    return groups.keySet();
  }

  /** Records the time of a join, if the group's last request has added a member. */
  void completeRequest(String groupId, long nowNanos) {
    Group group = groups.get(groupId);
    if (group != null) {
      group.activity.completeRequest(nowNanos, names -> Group.idsOf(names, topics));
    }
  }

  GroupResponse list(GroupRequest.ListGroups request, long nowNanos) {
    return GroupListing.firstPage(
        groups.tailMap(request.after(), request.after().isEmpty()).values(), topics, nowNanos);
  }

  long baseVersion() {
    return baseVersion;
  }

  long lastAssignmentVersion() {
    return lastAssignmentVersion;
  }

  /**
   * Checks whether a new member may join and have the coordinator assign its partitions, and
   * registers the group if necessary. Returns a rejection, or null on success.
   */
  @Nullable Failed admitMember(
      Group group, String memberId, int bytes, List<String> subscribedTopics) {
    if (memberId.startsWith(Group.Member.PROXY_PREFIX)) {
      return new Failed(
          ErrorCode.INVALID_REQUEST,
          "a member id must not begin with " + Group.Member.PROXY_PREFIX);
    }
    if (group.classic() != null && !group.classic().acceptsAnyAssignor()) {
      return ClassicGroupAdmission.inconsistentProtocolError(group);
    }
    if (group.memberCount() >= settings.maxMembers()) {
      return limitReachedError(
          "group '%s' already has %s members".formatted(group.id, group.memberCount()));
    }
    Failed rejection = admitSubscription(group, 0, bytes, subscribedTopics);
    if (rejection != null) {
      return rejection;
    }
    return register(group);
  }

  /**
   * Checks the group's size and partition limits for a member whose subscription changes from
   * {@code oldBytes} to {@code newBytes} bytes, and reserves the heap. Returns a rejection, or null
   * on success.
   */
  @Nullable Failed admitSubscription(
      Group group, int oldBytes, int newBytes, List<String> subscribedTopics) {
    Failed rejection =
        settings.validateSize(
            "subscription", newBytes, (long) group.membershipBytes() - oldBytes + newBytes);
    if (rejection == null) {
      rejection = reserveHeap(group.id, (long) newBytes - oldBytes);
    }
    if (rejection != null || partitionsOfAllTopics <= settings.maxPartitions()) {
      return rejection;
    }
    Set<String> all = group.subscribedTopics();
    all.addAll(subscribedTopics);
    int partitions = countPartitions(all);
    if (partitions <= settings.maxPartitions()) {
      return null;
    }
    return limitReachedError(
        "group '%s' would read %s partitions, and its record holds %s with this frame size"
            .formatted(group.id, partitions, settings.maxPartitions()));
  }

  private int countPartitions(Set<String> topicNames) {
    return topicNames.stream()
        .map(topics::get)
        .filter(Objects::nonNull)
        .mapToInt(TopicIdAndPartitionCount::count)
        .sum();
  }

  /**
   * Checks the limit on the number of groups and reserves heap, unless the group is already
   * registered. At the limit, an idle group is evicted if possible. Returns a rejection, or null on
   * success.
   */
  private @Nullable Failed admitGroup(Group group) {
    if (groups.containsKey(group.id)) {
      return null;
    }
    if (hasRoomFor(group.id)) {
      return reserveHeap(group.id, overheadBytes(group));
    }
    Optional<Group> replaced = groupToReplace(group.id);
    if (replaced.isPresent()) {
      evict(replaced.get(), group.id, "has no room for another group");
      return null;
    }
    return limitReachedError(
        "the coordinator of group '%s' already has %s groups".formatted(group.id, groups.size()));
  }

  private static Failed limitReachedError(String reason) {
    return new Failed(ErrorCode.GROUP_MAX_SIZE_REACHED, reason + "; the maximum is reached");
  }

  /** Returns the group with this ID, or null if it is not registered. */
  @Nullable Group get(String id) {
    return groups.get(id);
  }

  /** Returns a group that is known to be registered. */
  Group requireGroup(String id) {
    Group group = groups.get(id);
    if (group == null) {
      throw new IllegalStateException("group '%s' is not registered".formatted(id));
    }
    return group;
  }

  /**
   * Returns the group. For an unknown ID, returns a new empty group, which is not registered until
   * {@link #register} is called.
   */
  Group getOrNew(String id) {
    return groups.getOrDefault(id, new Group(id));
  }

  /**
   * Registers the group if it is new. Returns a rejection if there is no room for it, and otherwise
   * null.
   */
  @Nullable Failed register(Group group) {
    Failed rejection = admitGroup(group);
    if (rejection == null) {
      groups.put(group.id, group);
    }
    return rejection;
  }

  void delete(Group group) {
    groups.remove(group.id);
    owners.remove(group.id);
    // If the group is recreated, it must queue a new record. A record that is already queued
    // precedes the deletion, which would erase it on replay.
    queuedGroupIds.remove(group.id);
    queueDeletionRecord(group);
  }

  private void queueDeletionRecord(Group group) {
    log.append(
        () -> {
          memberWriter.forget(group.id);
          return new GroupExpired(epoch, group.id);
        });
  }

  /**
   * Queues a write of the group's transactional offsets after they have changed, and assigns the
   * partitions that a transaction no longer blocks.
   *
   * @param committed offsets whose transaction has just committed
   */
  void handlePendingOffsetsChanged(Group group, List<CommittedOffset> committed) {
    group.putOffsets(committed);
    log.append(() -> group.nextPendingOffsetsRecord(epoch));
    reconcile(group);
  }

  void removeMembers(Group group, List<Group.Member> removed) {
    removed.forEach(group::remove);
    startGeneration(group);
  }

  /**
   * Stores the current topics, and rebalances the groups that subscribe to a topic that was
   * created, deleted or expanded.
   *
   * @param loaded whether all groups have been read from the log
   */
  void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> newTopics, boolean loaded) {
    Map<String, TopicIdAndPartitionCount> before = topics;
    topics = newTopics;
    retention.setTopics(newTopics.values());
    partitionsOfAllTopics =
        newTopics.values().stream().mapToInt(TopicIdAndPartitionCount::count).sum();
    if (!loaded) {
      return;
    }
    for (Group group : groups.values()) {
      boolean isAffected =
          group.members.values().stream()
              .flatMap(member -> member.topics().stream())
              .anyMatch(topic -> !Objects.equals(before.get(topic), newTopics.get(topic)));
      if (isAffected) {
        startGeneration(group);
      }
    }
  }

  /**
   * Removes the members that have timed out, and the groups that have been unused for longer than
   * their retention.
   *
   * @param wallClockMs the wall-clock time in milliseconds since 1970; −1 while it is unknown
   */
  void handleTimePassed(long nowNanos, long wallClockMs) {
    for (Group group : groups.values()) {
      List<Group.Member> expired =
          group.members.values().stream().filter(it -> it.isExpired(nowNanos)).toList();
      if (!expired.isEmpty()) {
        removeMembers(group, expired);
      }
      if (group.classic() != null) {
        group.classic().handleTimePassed(nowNanos);
      }
      group.activity.handleTimePassed(nowNanos);
    }
    groups
        .values()
        .removeIf(
            group ->
                wallClockMs >= 0
                    && !group.hasMembers()
                    && group.pendingOffsets.isEmpty()
                    && expireIfDue(group, wallClockMs));
  }

  /**
   * Queues the deletion record of an unused group whose retention has elapsed, and returns whether
   * it did. When an idle group is first seen, the time is written to the log, so that a failover
   * does not start the period again.
   */
  private boolean expireIfDue(Group group, long wallClockMs) {
    if (group.idleSinceMs() < 0) {
      GroupIdle idle = new GroupIdle(epoch, group.id, wallClockMs);
      group.markIdle(wallClockMs);
      log.append(() -> idle);
    }
    // Do not expire a group that has a queued record, which could recreate the group on replay.
    boolean expired = retention.isExpired(group, wallClockMs) && !queuedGroupIds.contains(group.id);
    if (expired) {
      queueDeletionRecord(group);
    }
    return expired;
  }

  Map<String, TopicIdAndPartitionCount> topics() {
    return topics;
  }

  /**
   * Returns a view of the group that lets its classic consumers take part in the coordinator's
   * assignment.
   */
  MixedProtocolGroup mixedProtocolView(Group group) {
    return new MixedProtocolGroup(group, topics);
  }

  /**
   * Increments the group's generation and recomputes its assignment, after its members or their
   * topics have changed.
   */
  void startGeneration(Group group) {
    group.incrementGeneration();
    mixedProtocolView(group).handleMembersChanged();
    queueWrite(group);
    recomputeAssignment(group);
  }

  private void recomputeAssignment(Group group) {
    group.computeTargetAssignment(topics);
    reconcile(group);
  }

  /**
   * Moves free partitions to their target members, and queues a write of the group if any partition
   * was assigned or released.
   */
  void reconcile(Group group) {
    if (group.reconcile(() -> ++lastAssignmentVersion)) {
      queueWrite(group);
    }
  }

  /** Queues a write of the group's members and assignments, unless one is already queued. */
  void queueWrite(Group group) {
    if (queuedGroupIds.add(group.id)) {
      log.appendAll(
          () -> {
            queuedGroupIds.remove(group.id);
            return memberWriter.recordsOf(groups.getOrDefault(group.id, group).toRecord(epoch));
          });
    }
  }

  /**
   * Returns the records that rebuild a group's current state. A group that has no state is removed
   * instead.
   */
  List<GroupRecord> snapshotRecords(String groupId) {
    Group group = groups.get(groupId);
    if (group == null) {
      return List.of();
    }
    if (!group.exists()) {
      groups.remove(groupId);
      return List.of();
    }
    List<GroupRecord> all = new ArrayList<>();

    if (!group.offsets.isEmpty()) {
      all.add(new OffsetsCommitted(epoch, groupId, List.copyOf(group.offsets.values())));
    }
    if (!group.pendingOffsets.isEmpty()) {
      all.add(group.nextPendingOffsetsRecord(epoch));
    }
    // A crash may keep only a prefix of these records. Members come after the offsets, so that no
    // member is recovered with a partition but without its offset.
    if (group.hadMembers()) {
      memberWriter.forget(groupId);
      all.addAll(memberWriter.recordsOf(group.toRecord(epoch)));
    }
    if (group.idleSinceMs() >= 0) {
      all.add(new GroupIdle(epoch, groupId, group.idleSinceMs()));
    }
    return all;
  }
}
