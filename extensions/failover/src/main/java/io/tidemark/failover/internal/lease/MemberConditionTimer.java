package io.tidemark.failover.internal.lease;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Measures how long a condition, such as being unreachable, has held without interruption for each
 * cluster member. Failover uses it to avoid removing a member because of a brief disturbance.
 */
final class MemberConditionTimer {
  private final Map<Long, Long> startNanosByUid = new HashMap<>();
  private long lastUpdateNanos;

  /** Records the UIDs of the members for which the condition holds now, and resets all others. */
  void update(Set<Long> matchingUids, long nowNanos) {
    lastUpdateNanos = nowNanos;
    startNanosByUid.keySet().retainAll(matchingUids);
    matchingUids.forEach(uid -> startNanosByUid.putIfAbsent(uid, nowNanos));
  }

  /**
   * Returns whether, at the last update, the condition had held for the member for at least the
   * given time.
   */
  boolean hasLasted(OtherMember member, long durationNanos) {
    Long startNanos = startNanosByUid.get(member.uid());
    return startNanos != null && lastUpdateNanos - startNanos >= durationNanos;
  }
}
