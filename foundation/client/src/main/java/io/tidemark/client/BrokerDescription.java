package io.tidemark.client;

import akka.annotation.DoNotInherit;

/** A snapshot of a broker that is registered with the controller. */
@DoNotInherit
public interface BrokerDescription {
  /** Returns the broker's {@code tidemark.broker.id}. */
  int id();

  /** Returns the {@code host:port} at which this client reaches the broker. */
  String address();

  /**
   * Returns whether the controller regards the broker as unavailable, for example because its
   * heartbeats have stopped.
   */
  boolean fenced();
}
