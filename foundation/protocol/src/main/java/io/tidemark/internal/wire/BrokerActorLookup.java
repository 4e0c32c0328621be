package io.tidemark.internal.wire;

import akka.actor.ActorSelection;
import akka.actor.typed.ActorSystem;

/**
 * Sends messages through Akka's remoting to the broker actor of a node of which only {@code
 * host:port} is known. It uses an actor selection, which, unlike an actor ref, still works after
 * that node has restarted.
 */
public final class BrokerActorLookup {
  private static final String PATH = "/system/tidemark/broker";

  private final ActorSystem<?> system;

  public BrokerActorLookup(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Sends a message to a node's broker actor.
   *
   * @param address {@code host:port} of the node's actor system
   */
  public void tell(String address, BrokerMessage message) {
    selectBroker(address).tell(message, akka.actor.ActorRef.noSender());
  }

  /**
   * Returns a selection for the broker actor at this {@code host:port}. Messages to a ref do not
   * reach a node that stopped cleanly and came back. Akka's transport keeps its address in
   * quarantine until the new incarnation sends the first message, but brokers never do that to a
   * client. Messages to a selection are not affected.
   */
  public ActorSelection selectBroker(String address) {
    return system
        .classicSystem()
        .actorSelection(system.address().protocol() + "://" + system.name() + "@" + address + PATH);
  }
}
