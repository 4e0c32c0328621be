package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.coordinator.PrincipalLimits;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.record.ProducerIds;
import java.util.Collection;
import java.util.Comparator;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which unused consumer groups a coordinator may delete. A group that returns without its
 * offsets processes its topics again, so by default the offsets stay as long as their topic, and
 * only a full coordinator evicts them. If the operator has set {@code offsets-retention}, offsets
 * stay for exactly that time instead, and a full coordinator rejects new groups.
 *
 * <p>Invariant: a group with members, or with offsets in an open transaction, is never deleted.
 */
final class GroupRetention {
  /** How long a group without members and offsets is kept, as in Kafka. */
  private static final long EMPTY_RETENTION_MS = MINUTES.toMillis(10);

  /**
   * A principal's new groups can displace those of others until it has one in this many of the
   * coordinator's groups. Without that limit, one user could evict the offsets of all others.
   */
  private static final int SMALL_SHARE_DIVISOR = 100;

  private final GroupSettings settings;
  private final PrincipalLimits owners;
  private Set<UUID> topicIds = Set.of();

  /** False between a restore and the operator's confirmation of it. */
  private boolean isEnabled = true;

  GroupRetention(GroupSettings settings, PrincipalLimits owners) {
    this.settings = settings;
    this.owners = owners;
  }

  /** Enables or suspends both expiry and eviction. */
  void setEnabled(boolean enabled) {
    isEnabled = enabled;
  }

  void setTopics(Collection<TopicIdAndPartitionCount> topics) {
    topicIds = topics.stream().map(TopicIdAndPartitionCount::id).collect(Collectors.toSet());
  }

  /** Returns whether the group has an offset in a topic that still exists. */
  boolean hasUsableOffsets(Group group) {
    return group.offsets.keySet().stream().anyMatch(it -> topicIds.contains(it.topicId()));
  }

  /** Returns whether the retention of a group that is marked as idle has elapsed. */
  boolean isExpired(Group group, long wallClockMs) {
    long idleMs = wallClockMs - group.idleSinceMs();
    if (!isEnabled || idleMs < Math.min(EMPTY_RETENTION_MS, settings.offsetsRetentionMs())) {
      return false;
    }
    if (settings.keepsOffsetsWithTopic()) {
      return !hasUsableOffsets(group);
    }
    return group.offsets.isEmpty() || idleMs >= settings.offsetsRetentionMs();
  }

  /**
   * Returns the order of eviction: first the groups that have nothing to lose, and then the longest
   * idle group.
   */
  Comparator<Group> evictionOrder() {
    return Comparator.comparing(this::hasUsableOffsets).thenComparingLong(Group::idleSinceMs);
  }

  /** Returns the groups whose place a new group with this ID may take. */
  Stream<Group> replaceableBy(String groupId, Collection<Group> groups) {
    int ownedCount = owners.countOf(owners.principalOf(groupId));
    boolean hasSmallShare = ownedCount <= Math.max(1, settings.maxGroups() / SMALL_SHARE_DIVISOR);
    return hasSmallShare ? evictable(groupId, groups) : evictableForHeap(groupId, groups);
  }

  /**
   * Returns the groups whose heap the group with this ID may take. A principal's group takes only
   * that of the same principal's groups, because a few large groups could displace many others.
   */
  Stream<Group> evictableForHeap(String groupId, Collection<Group> groups) {
    int owner = owners.principalOf(groupId);
    return evictable(groupId, groups)
        .filter(it -> owner == ProducerIds.NO_PRINCIPAL || owners.principalOf(it.id) == owner);
  }

  private Stream<Group> evictable(String exceptId, Collection<Group> groups) {
    if (!isEnabled || !settings.keepsOffsetsWithTopic()) {
      return Stream.empty();
    }
    return groups.stream()
        .filter(it -> it.idleSinceMs() >= 0 && !it.hasMembers() && it.pendingOffsets.isEmpty())
        .filter(it -> !it.id.equals(exceptId));
  }
}
