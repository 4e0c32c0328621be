package io.tidemark.internal.kafka;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Queues Kafka requests for partitions whose leader on this node is still starting, as determined
 * by {@link PendingLeaderships}. Only the thread of {@link KafkaConnectionLoop} uses it.
 *
 * <p>If such a request were rejected, the client's next request could succeed before the retry and
 * reorder its records. The request therefore waits for up to five seconds, and all later requests
 * of the same connection wait behind it. The limit on requests in flight per connection bounds the
 * queues.
 */
final class RequestsAwaitingLeadership {
  /**
   * A request whose handler runs once none of its partitions has to be waited for any longer.
   *
   * @param awaited one predicate for each partition that is not ready. Given the nanoseconds waited
   *     so far, it says whether to keep waiting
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

  /** Runs the request's handler now, or queues the request if it or an earlier request of its connection has to wait. */
  void handleOrHold(String connection, Request request) {
    if (request.awaited().isEmpty() && !byConnection.containsKey(connection)) {
      request.handler().run();
    } else {
      byConnection.computeIfAbsent(connection, id -> new ArrayDeque<>()).add(request);
    }
  }

  /** Runs the queued requests whose leaders are ready or whose wait has timed out, in each connection's request order. */
  void handleDue(long now) {
    for (Deque<Request> held : byConnection.values()) {
      while (!held.isEmpty() && held.peek().isDue(now)) {
        held.remove().handler().run();
      }
    }
    byConnection.values().removeIf(Deque::isEmpty);
  }

  /**
   * Queues the action behind the connection's waiting requests. If no request is waiting, returns
   * false without running the action.
   */
  boolean runAfter(String connection, Runnable action) {
    Deque<Request> held = byConnection.get(connection);
    return held != null && held.add(new Request(new ArrayDeque<>(), 0, action));
  }

  /**
   * Runs the queued requests of a closed connection immediately. They cannot stay queued, because
   * no limit covers them any more, and dropping them would lose writes with acks=0.
   */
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
