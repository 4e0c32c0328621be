package io.tidemark.multijvm;

import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * The constants with which multi-JVM tests drop a node's outgoing messages, its incoming messages,
 * or both. This file replaces the Akka version, because Pekko defines the constants in another
 * class.
 */
@SuppressWarnings("deprecation")
final class Directions {
  static final ThrottlerTransportAdapter.Direction SEND = io.tidemark.cluster.internal.Directions.SEND;
  static final ThrottlerTransportAdapter.Direction RECEIVE = io.tidemark.cluster.internal.Directions.RECEIVE;
  static final ThrottlerTransportAdapter.Direction BOTH = io.tidemark.cluster.internal.Directions.BOTH;

  private Directions() {}
}
