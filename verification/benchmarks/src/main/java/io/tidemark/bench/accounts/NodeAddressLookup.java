package io.tidemark.bench.accounts;

import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.ExtendedActorSystem;

/**
 * Converts a node's {@code host:port} to an Akka address, so that a benchmark can send messages to
 * actors on that node.
 */
public final class NodeAddressLookup {
  private NodeAddressLookup() {}

  /** The address of another node of the system's cluster. */
  public static Address of(ActorSystem system, String hostAndPort) {
    String protocol = ((ExtendedActorSystem) system).provider().getDefaultAddress().protocol();
    return AddressFromURIString.parse(protocol + "://" + system.name() + "@" + hostAndPort);
  }
}
