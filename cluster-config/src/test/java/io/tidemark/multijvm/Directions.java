package io.tidemark.multijvm;

import akka.remote.testkit.Direction;

/** Where messages are dropped, seen from a node. The classes of Pekko have other names. */
final class Directions {
  static final Direction SEND = Direction.sendDirection();
  static final Direction RECEIVE = Direction.receiveDirection();
  static final Direction BOTH = Direction.bothDirection();

  private Directions() {}
}
