package io.tidemark.entities.internal.lease;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Measures how long a condition, such as being unreachable, has held without interruption for each
 * cluster member. Failover uses it to avoid removing a member because of a brief disturbance.
 */
final class MemberConditionTimer {
  private final Map<Long, Long> since = new HashMap<>();
  private long now;

  /** Records the UIDs of the members for which the condition holds now, and resets all others. */
  void holdsFor(Set<Long> members, long nowNanos) {
    now = nowNanos;
    since.keySet().retainAll(members);
    members.forEach(uid -> since.putIfAbsent(uid, nowNanos));
  }

  /** Returns whether, at the last update, the condition had held for the member for at least the given time. */
  boolean hasLasted(OtherMember member, long nanos) {
    Long start = since.get(member.uid());
    return start != null && now - start >= nanos;
  }
}
