package io.tidemark.controller;

import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The time of each broker's last heartbeat. It is not in the log: a new controller gives all
 * brokers a full session. Has at most one entry per registered broker.
 */
final class BrokerSessions {
  private final long timeoutNanos;
  private final Map<Integer, Session> sessions = new HashMap<>();

  BrokerSessions(long timeoutNanos) {
    this.timeoutNanos = timeoutNanos;
  }

  /**
   * @param statusOffset the controller's last decision about the broker is below this offset
   */
  private record Session(long lastHeartbeatNanos, long statusOffset) {}

  void recordHeartbeat(int brokerId, long nowNanos) {
    sessions.put(brokerId, new Session(nowNanos, statusOffset(brokerId)));
  }

  void forget(int brokerId) {
    sessions.remove(brokerId);
  }

  void statusChanged(int brokerId, long statusOffset) {
    sessions.computeIfPresent(
        brokerId, (id, session) -> new Session(session.lastHeartbeatNanos(), statusOffset));
  }

  long statusOffset(int brokerId) {
    Session session = sessions.get(brokerId);
    return session == null ? 0 : session.statusOffset();
  }

  long timeoutMs() {
    return timeoutNanos / 1_000_000;
  }

  boolean isValid(int brokerId, long nowNanos) {
    Session session = sessions.get(brokerId);
    return session != null && nowNanos - session.lastHeartbeatNanos() <= timeoutNanos;
  }

  /** The unfenced brokers whose sessions have timed out. */
  Set<Integer> expired(MetadataImage image, long nowNanos) {
    Set<Integer> silent = new TreeSet<>();
    for (Broker broker : image.brokers().values()) {
      if (!broker.fenced() && !isValid(broker.id(), nowNanos)) {
        silent.add(broker.id());
      }
    }
    return silent;
  }
}
