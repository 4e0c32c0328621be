package io.tidemark.internal.channel;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.pattern.Patterns;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Tells other actor systems through Akka's remoting on which port this node accepts their
 * connections, and with which token. The question and the answer are strings, which Akka serializes
 * itself. Replication needs remoting for nothing else.
 */
final class PortLookup {
  private static final String NAME = "tidemark-port";
  private static final String QUESTION = "port";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  record Answer(int port, String portToken) {}

  private PortLookup() {}

  /** Starts the actor that answers. */
  static void serve(ActorSystem<?> system, Answer answer) {
    String text = answer.port() + " " + answer.portToken();
    Behavior<Object> behavior =
        Behaviors.receive(
            (context, question) -> {
              // Only the sender of a classic ask can travel without a serializer of Tidemark's.
              Adapter.toClassic(context).sender().tell(text, akka.actor.ActorRef.noSender());
              return Behaviors.same();
            });
    system.systemActorOf(
        ActorFailurePolicy.RESTART.supervise(behavior),
        NAME,
        DispatcherSelector.fromConfig("tidemark.control-dispatcher"));
  }

  /**
   * Asks a node. It uses an actor selection, which, unlike an actor ref, also reaches a node that
   * has restarted at an address that Artery has quarantined.
   */
  static CompletionStage<Answer> ask(ActorSystem<?> system, Address node) {
    ActorSelection actor = system.classicSystem().actorSelection(node + "/system/" + NAME);
    return ForeignStages.detachInline(Patterns.ask(actor, QUESTION, TIMEOUT))
        .thenApply(
            answer -> {
              List<String> words = List.of(((String) answer).split(" ", -1));
              return new Answer(Integer.parseInt(words.get(0)), words.get(1));
            });
  }
}
