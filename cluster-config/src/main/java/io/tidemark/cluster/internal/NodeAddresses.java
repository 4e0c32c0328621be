package io.tidemark.cluster.internal;

import akka.actor.Address;

/** Converts Akka's addresses to the form in which the metadata stores them. */
public final class NodeAddresses {
  private NodeAddresses() {}

  public static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }
}
