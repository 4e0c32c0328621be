package io.tidemark.internal.kafka;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Requests that wait for {@link PendingLeaderships}, and the later ones of their connections. A
 * refusal would let those overtake the first. Each is in flight, so the limits of connections
 * apply. For the loop's thread.
 */
final class RequestsAwaitingLeadership {
  /**
   * @param awaited see {@link PendingLeaderships#awaitedBy}
   */
  record Request(Deque<LongPredicate> awaited, long arrivedAt, Runnable handler) {
    private boolean isDue(long now) {
      while (!awaited.isEmpty() && !awaited.peek().test(now - arrivedAt)) {
        awaited.remove();
      }
      return awaited.isEmpty();
    }
  }

  private final Map<String, Deque<Request>> byConnection = new HashMap<>();

  void handleOrHold(String connection, Request request) {
    if (request.awaited().isEmpty() && !byConnection.containsKey(connection)) {
      request.handler().run();
    } else {
      byConnection.computeIfAbsent(connection, id -> new ArrayDeque<>()).add(request);
    }
  }

  void handleDue(long now) {
    for (Deque<Request> held : byConnection.values()) {
      while (!held.isEmpty() && held.peek().isDue(now)) {
        held.remove().handler().run();
      }
    }
    byConnection.values().removeIf(Deque::isEmpty);
  }

  /** Runs the action after the connection's held requests. Returns false if it has none. */
  boolean runAfter(String connection, Runnable action) {
    Deque<Request> held = byConnection.get(connection);
    return held != null && held.add(new Request(new ArrayDeque<>(), 0, action));
  }

  /** Its requests no longer count against any limit, so they cannot wait. Some need no answer. */
  void closed(String connection) {
    Deque<Request> held = byConnection.remove(connection);
    if (held != null) {
      held.forEach(it -> it.handler().run());
    }
  }

  boolean isEmpty() {
    return byConnection.isEmpty();
  }
}
