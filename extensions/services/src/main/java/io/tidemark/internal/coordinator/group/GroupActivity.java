package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when a member last joined a group, and to which topics it subscribed.
 *
 * <p>A consumer that fails on a record is a member only for a moment after each restart. Monitoring
 * would miss these moments, and take the group for one whose consumers were stopped on purpose. The
 * join is not stored: after a failover, the consumer's next restart supplies it again.
 */
final class GroupActivity {
  /** Covers the five minutes for which Kubernetes delays the restart of a crashing container. */
  static final long MEMORY_NANOS = MINUTES.toNanos(10);

  private record Join(long atNanos, List<UUID> topicIds) {}

  /** The topics of the member that the current request has added; null if it has added none. */
  private @Nullable List<String> newMemberTopics;

  private @Nullable Join lastJoin;

  /** Notes that a member was added, which {@link #completeRequest} then records as a join. */
  void noteNewMember(List<String> topics) {
    newMemberTopics = topics;
  }

  /** Forgets the members that replaying the log has added, because they joined long ago. */
  void resumeAfterLoad() {
    newMemberTopics = null;
  }

  /** Records the time and the subscribed topics, if the request has added a member. */
  void completeRequest(long nowNanos, Function<List<String>, List<UUID>> toTopicIds) {
    if (newMemberTopics != null) {
      lastJoin = new Join(nowNanos, toTopicIds.apply(newMemberTopics));
      newMemberTopics = null;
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

  /** Returns the topics of the last member that joined, or none if that was not recently. */
  List<UUID> topicIds() {
    return lastJoin == null ? List.of() : lastJoin.topicIds();
  }
}
