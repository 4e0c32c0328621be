package io.tidemark.internal.dispatch;

import akka.actor.typed.ActorRef;

/**
 * Sends messages from application threads, which may be interrupted at any time.
 *
 * <p>Until a top-level actor has started, Akka's {@code tell} takes a lock, and throws an
 * undeclared {@link InterruptedException} on an interrupted thread. The message is then lost. If it
 * was to wake the actor for a queue of requests, none of those requests would ever get a result.
 */
public final class Uninterruptibly {
  private Uninterruptibly() {}

  /** Sends the message exactly once, and preserves the thread's interrupt flag. */
  public static <T> void tell(ActorRef<T> actor, T message) {
    try {
      tellInterruptibly(actor, message);
    } catch (InterruptedException e) {
      // The exception has cleared the flag, so only another interrupt can fail the next attempt.
      tell(actor, message);
      Thread.currentThread().interrupt();
    }
  }

  private static <T> void tellInterruptibly(ActorRef<T> actor, T message)
      throws InterruptedException {
    actor.tell(message);
  }
}
