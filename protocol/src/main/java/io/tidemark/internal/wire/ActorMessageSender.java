package io.tidemark.internal.wire;

import akka.actor.typed.ActorRef;

/**
 * Abstracts {@code ActorRef.tell}, so that the sending code need not know how a message travels to
 * an actor on another node. Delivery is at most once, as usual in Akka.
 */
@FunctionalInterface
public interface ActorMessageSender {
  <T> void tell(ActorRef<T> to, T message);
}
