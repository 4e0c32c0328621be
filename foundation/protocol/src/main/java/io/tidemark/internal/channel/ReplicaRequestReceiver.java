package io.tidemark.internal.channel;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;

/**
 * The system actor through which other nodes first contact this node's replicas. It tells them the
 * port for dedicated data connections, and accepts replica requests over Akka's remoting while no
 * such connection is open.
 */
final class ReplicaRequestReceiver {
  static final String NAME = "tidemark-replicas";

  private ReplicaRequestReceiver() {}

  static Behavior<ReplicaMessage> create(
      Consumer<ReplicaMessage.Ask> requestHandler, int dataPort) {
    return Behaviors.receive(
        (context, message) -> {
          if (message instanceof ReplicaMessage.Ask request) {
            requestHandler.accept(request);
          } else if (message instanceof ReplicaMessage.Locate locate) {
            locate.replyTo().tell(new ReplicaMessage.Located(context.getSelf(), dataPort));
          } else {
            return Behaviors.unhandled();
          }
          return Behaviors.same();
        });
  }
}
