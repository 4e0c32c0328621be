package io.tidemark.internal.wire;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.security.Caller;

/**
 * Identifies the sender ({@link Caller}) of a request that arrived as an actor message, for
 * authorization and the audit log. The request's {@code replyTo} decides. A local actor counts as
 * the application, and a remote actor as another node.
 */
public final class CallerResolver {
  private CallerResolver() {}

  /** Returns the caller of a request whose response goes to this actor. */
  public static Caller of(ActorRef<?> replyTo) {
    Address address = replyTo.path().address();
    return address.hasLocalScope() ? Caller.APPLICATION : Caller.node(address.getHost().orElse(""));
  }
}
