package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when a member last joined a group, and which topics the group read then.
 *
 * <p>A consumer that fails on a record is a member only for a moment after each restart. Monitoring
 * would miss these moments, and take the group for one whose consumers were stopped on purpose. The
 * join is not stored: after a failover, the consumer's next restart supplies it again.
 */
final class GroupActivity {
  /** Covers the five minutes for which Kubernetes delays the restart of a crashing container. */
  static final long MEMORY_NANOS = MINUTES.toNanos(10);

  private record Join(long atNanos, List<UUID> topicIds) {}

  private boolean hasNewMember;
  private @Nullable Join lastJoin;

  /** Notes that a member was added, which {@link #completeRequest} then records as a join. */
  void noteNewMember() {
    hasNewMember = true;
  }

  /** Forgets the members that replaying the log has added, because they joined long ago. */
  void resumeAfterLoad() {
    hasNewMember = false;
  }

  /** Records the time and the subscribed topics, if the request has added a member. */
  void completeRequest(long nowNanos, Supplier<List<UUID>> subscribedTopicIds) {
    if (hasNewMember) {
      hasNewMember = false;
      lastJoin = new Join(nowNanos, subscribedTopicIds.get());
    }
  }

  void handleTimePassed(long nowNanos) {
    if (lastJoin != null && nowNanos - lastJoin.atNanos() > MEMORY_NANOS) {
      lastJoin = null;
    }
  }

  /** Returns the time since the last join, at least 1, or 0 if no member has joined recently. */
  long sinceJoinMs(long nowNanos) {
    return lastJoin == null ? 0 : Math.max(1, NANOSECONDS.toMillis(nowNanos - lastJoin.atNanos()));
  }

  /** Returns the subscribed topics as of the last join, or none if that was not recently. */
  List<UUID> topicIds() {
    return lastJoin == null ? List.of() : lastJoin.topicIds();
  }
}
