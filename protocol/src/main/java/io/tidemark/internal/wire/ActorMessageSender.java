package io.tidemark.internal.wire;

import akka.actor.typed.ActorRef;

/** Sends a message to an actor, which may be on another node. Like any message, it can be lost. */
@FunctionalInterface
public interface ActorMessageSender {
  <T> void tell(ActorRef<T> to, T message);
}
