package io.tidemark.internal.coordinator.actor;

import org.jspecify.annotations.Nullable;
import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor.Asked;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.WatchQuery;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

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
  private static final int REQUEST_BYTES = 1_024;

  private record Waiting(SessionRequest request, Consumer<Response> answer, long since) {}

  private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();
  private final MemoryAccount memory;
  private volatile boolean closed;

  public StandbyInbox(MemoryAccount memory) {
    this.memory = memory;
  }

  /** Queues a request and notifies the actor, or rejects the request if the queue is full or closed. */
  public void offer(
      SessionRequest request,
      Consumer<Response> answer,
      ActorRef<CoordinatorRuntimeActor.Command> actor) {
    if (add(request, answer)) {
      actor.tell(new CoordinatorRuntimeActor.Drain(this::poll));
    }
  }

  /** Queues a request and returns true, or rejects it through its callback and returns false. */
  boolean add(SessionRequest request, Consumer<Response> answer) {
    long held = memory.bytes();
    // For a watch request, count the queued bytes twice, so that watches cannot fill more than half
    // of the queue and crowd out other requests.
    long more = bytesOf(request) + (request instanceof WatchQuery ? held : 0);
    if (held >= MIN_BYTES && (held + more > MAX_BYTES || !memory.hasRoom(more))) {
      String reason =
          "too many requests are waiting for this partition; one of its handlers may block";
      answer.accept(request.refused(ErrorCode.REQUEST_TIMED_OUT, reason));
      return false;
    }
    memory.add(bytesOf(request));
    queue.add(new Waiting(request, answer, System.nanoTime()));
    // Checked after adding, because a concurrent close() may already have emptied the queue.
    if (closed) {
      rejectAll();
      return false;
    }
    return true;
  }

  private static int bytesOf(SessionRequest request) {
    return REQUEST_BYTES + request.payload().remaining();
  }

  /** Removes the oldest request, and deducts its time in the queue from its timeout. Returns null if the queue is empty. */
  private @Nullable Asked poll() {
    Waiting next = queue.poll();
    if (next == null) {
      return null;
    }
    memory.add(-bytesOf(next.request()));
    return new Asked(next.request().after(System.nanoTime() - next.since()), next.answer());
  }

  /** Rejects all waiting and later requests. Call this method when the actor stops. */
  public void close() {
    closed = true;
    memory.close();
    rejectAll();
  }

  private void rejectAll() {
    for (Waiting next = queue.poll(); next != null; next = queue.poll()) {
      next.answer().accept(next.request().refused(ErrorCode.NOT_COORDINATOR, "it has stopped"));
    }
  }
}
