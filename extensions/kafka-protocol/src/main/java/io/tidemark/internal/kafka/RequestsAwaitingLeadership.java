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
   * @param waitConditions one predicate for each partition that is not ready. Given the nanoseconds
   *     waited so far, it says whether to keep waiting
   */
  record Request(Deque<LongPredicate> waitConditions, long arrivedAtNanos, Runnable handler) {
    private boolean isReady(long nowNanos) {
      while (!waitConditions.isEmpty() && !waitConditions.peek().test(nowNanos - arrivedAtNanos)) {
        waitConditions.remove();
      }
      return waitConditions.isEmpty();
    }
  }

  private final Map<String, Deque<Request>> byConnection = new HashMap<>();

  /**
   * Runs the request's handler now, or queues the request if it or an earlier request of its
   * connection has to wait.
   */
  void runOrEnqueue(String connectionId, Request request) {
    if (request.waitConditions().isEmpty() && !byConnection.containsKey(connectionId)) {
      request.handler().run();
    } else {
      byConnection.computeIfAbsent(connectionId, id -> new ArrayDeque<>()).add(request);
    }
  }

  /**
   * Runs the queued requests whose leaders are ready or whose wait has timed out, in each
   * connection's request order.
   */
  void runReadyRequests(long nowNanos) {
    for (Deque<Request> queue : byConnection.values()) {
      while (!queue.isEmpty() && queue.peek().isReady(nowNanos)) {
        queue.remove().handler().run();
      }
    }
    byConnection.values().removeIf(Deque::isEmpty);
  }

  /**
   * Queues the action behind the connection's waiting requests. If no request is waiting, returns
   * false without running the action.
   */
  boolean runAfterQueuedRequests(String connectionId, Runnable action) {
    Deque<Request> queue = byConnection.get(connectionId);
    return queue != null && queue.add(new Request(new ArrayDeque<>(), 0, action));
  }

  /**
   * Runs the queued requests of a closed connection immediately. They cannot stay queued, because
   * no limit covers them any more, and dropping them would lose writes with acks=0.
   */
  void handleConnectionClosed(String connectionId) {
    Deque<Request> queue = byConnection.remove(connectionId);
    if (queue != null) {
      queue.forEach(it -> it.handler().run());
    }
  }

  boolean isEmpty() {
    return byConnection.isEmpty();
  }
}
