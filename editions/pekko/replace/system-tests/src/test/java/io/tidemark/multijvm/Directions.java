package io.tidemark.multijvm;

import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/** Where messages are dropped, seen from a node. */
@SuppressWarnings("deprecation")
final class Directions {
  static final ThrottlerTransportAdapter.Direction SEND = io.tidemark.cluster.internal.Directions.SEND;
  static final ThrottlerTransportAdapter.Direction RECEIVE = io.tidemark.cluster.internal.Directions.RECEIVE;
  static final ThrottlerTransportAdapter.Direction BOTH = io.tidemark.cluster.internal.Directions.BOTH;

  private Directions() {}
}
