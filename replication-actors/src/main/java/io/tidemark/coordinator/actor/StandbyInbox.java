package io.tidemark.coordinator.actor;

import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.actor.CoordinatorRuntimeActor.Asked;
import io.tidemark.protocol.Response;
import io.tidemark.protocol.SessionRequest;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The requests that wait for a standby's actor. It is bounded, because a handler of the application
 * may block that actor. Thread-safe.
 */
public final class StandbyInbox {
  private static final long MAX_BYTES = 32 << 20;

  /** What a request counts besides its calls. */
  private static final int REQUEST_BYTES = 1_024;

  private final Queue<Asked> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong bytes = new AtomicLong();

  /** Adds a request, or refuses it. */
  public void offer(
      SessionRequest request,
      Consumer<Response> answer,
      ActorRef<CoordinatorRuntimeActor.Command> actor) {
    if (bytes.get() >= MAX_BYTES) {
      String reason = "too many calls wait for this partition; one of its handlers may block";
      answer.accept(request.refused(ErrorCode.REQUEST_TIMED_OUT, reason));
      return;
    }
    bytes.addAndGet(bytesOf(request));
    queue.add(new Asked(request, answer));
    actor.tell(new CoordinatorRuntimeActor.Drain(this::poll));
  }

  private static int bytesOf(SessionRequest request) {
    return REQUEST_BYTES + request.calls().remaining();
  }

  private Asked poll() {
    Asked next = queue.poll();
    if (next != null) {
      bytes.addAndGet(-bytesOf((SessionRequest) next.request()));
    }
    return next;
  }

  /** Refuses the requests that are left when the actor stops. */
  public void close() {
    for (Asked next = poll(); next != null; next = poll()) {
      next.answer().accept(next.request().refused(ErrorCode.NOT_COORDINATOR, "it has stopped"));
    }
  }
}
