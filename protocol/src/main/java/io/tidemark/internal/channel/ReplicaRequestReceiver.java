package io.tidemark.internal.channel;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;

/**
 * The system actor that answers a node's look-ups. It also takes the requests for the node's
 * replicas that come through the actor system's transport.
 */
final class ReplicaRequestReceiver {
  /** The settings name its path as a destination of large messages. */
  static final String NAME = "tidemark-replicas";

  private ReplicaRequestReceiver() {}

  static Behavior<ReplicaMessage> create(Consumer<ReplicaMessage.Ask> requests, int dataPort) {
    return Behaviors.receive(
        (context, message) -> {
          if (message instanceof ReplicaMessage.Ask request) {
            requests.accept(request);
          } else if (message instanceof ReplicaMessage.Locate locate) {
            locate.replyTo().tell(new ReplicaMessage.Located(context.getSelf(), dataPort));
          } else {
            return Behaviors.unhandled();
          }
          return Behaviors.same();
        });
  }
}
