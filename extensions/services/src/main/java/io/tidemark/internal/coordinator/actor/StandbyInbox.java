package io.tidemark.internal.coordinator.actor;

import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor.RequestReceived;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of client requests for the actor that runs one replica of a state machine or
 * journal partition. An application's command handler can block that actor, and an ordinary mailbox
 * would then grow until the heap is full. This queue rejects excess requests with a retriable error
 * instead. It is thread-safe.
 */
public final class StandbyInbox {
  private static final long MAX_BYTES = 32 << 20;

  /**
   * Below this queue size, requests are accepted even if the node's memory budget is exhausted, so
   * that requests that would free memory can get through.
   */
  private static final long MIN_BYTES = 1 << 20;

  /** The fixed overhead that is charged for each request in addition to its payload. */
  private static final int REQUEST_OVERHEAD_BYTES = 1_024;

  private record QueuedRequest(
      SessionRequest request, Consumer<Response> callback, long enqueuedAtNanos) {}

  private final Queue<QueuedRequest> queue = new ConcurrentLinkedQueue<>();
  private final MemoryAccount memory;
  private volatile boolean closed;

  public StandbyInbox(MemoryAccount memory) {
    this.memory = memory;
  }

  /**
   * Queues a request and notifies the actor, or rejects the request if the queue is full or closed.
   */
  public void offer(
      SessionRequest request,
      Consumer<Response> callback,
      ActorRef<CoordinatorRuntimeActor.Command> actor) {
    if (add(request, callback)) {
      actor.tell(new CoordinatorRuntimeActor.Drain(this::poll));
    }
  }

  /** Queues a request and returns true, or rejects it through its callback and returns false. */
  boolean add(SessionRequest request, Consumer<Response> callback) {
    long queuedBytes = memory.bytes();
    // For a watch request, count the queued bytes twice, so that watches cannot fill more than half
    // of the queue and crowd out other requests.
    long requiredBytes = bytesOf(request) + (request instanceof WatchQuery ? queuedBytes : 0);
    if (queuedBytes >= MIN_BYTES
        && (queuedBytes + requiredBytes > MAX_BYTES || !memory.hasRoom(requiredBytes))) {
      String reason =
          "too many requests are waiting for this partition; one of its handlers may block";
      callback.accept(request.errorResponse(ErrorCode.REQUEST_TIMED_OUT, reason));
      return false;
    }
    memory.add(bytesOf(request));
    queue.add(new QueuedRequest(request, callback, System.nanoTime()));
    // Checked after adding, because a concurrent close() may already have emptied the queue.
    if (closed) {
      rejectAll();
      return false;
    }
    return true;
  }

  private static int bytesOf(SessionRequest request) {
    return REQUEST_OVERHEAD_BYTES + request.payload().remaining();
  }

  /**
   * Removes the oldest request, and deducts its time in the queue from its timeout. Returns null if
   * the queue is empty.
   */
  private @Nullable RequestReceived poll() {
    QueuedRequest next = queue.poll();
    if (next == null) {
      return null;
    }
    memory.add(-bytesOf(next.request()));
    return new RequestReceived(
        next.request().minusElapsed(System.nanoTime() - next.enqueuedAtNanos()), next.callback());
  }

  /** Rejects all waiting and later requests. Call this method when the actor stops. */
  public void close() {
    closed = true;
    memory.close();
    rejectAll();
  }

  private void rejectAll() {
    for (QueuedRequest next = queue.poll(); next != null; next = queue.poll()) {
      next.callback()
          .accept(next.request().errorResponse(ErrorCode.NOT_COORDINATOR, "it has stopped"));
    }
  }
}
