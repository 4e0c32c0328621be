package io.tidemark.wire;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.security.Caller;

/** Identifies the sender of a message from another actor. */
public final class Callers {
  private Callers() {}

  /**
   * @param replyTo the actor that will receive the answer
   */
  public static Caller of(ActorRef<?> replyTo) {
    Address address = replyTo.path().address();
    return address.hasLocalScope() ? Caller.APPLICATION : Caller.node(address.getHost().orElse(""));
  }
}
