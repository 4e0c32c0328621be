package io.tidemark.internal.wire;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.security.Caller;

/** Identifies the sender of a message from another actor. */
public final class CallerResolver {
  private CallerResolver() {}

  /**
   * @param replyTo the actor that will receive the answer
   */
  public static Caller of(ActorRef<?> replyTo) {
    Address address = replyTo.path().address();
    return address.hasLocalScope() ? Caller.APPLICATION : Caller.node(address.getHost().orElse(""));
  }
}
