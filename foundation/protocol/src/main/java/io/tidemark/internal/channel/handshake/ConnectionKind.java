package io.tidemark.internal.channel.handshake;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The purpose of one of Tidemark's own TCP connections, which the first frame of its handshake
 * names. Two nodes have one connection for records and another for everything else, so that records
 * never delay a vote or a heartbeat.
 */
public enum ConnectionKind {
  /** Carries records between nodes, and all other requests to partition replicas. */
  RECORDS(PortKind.DATA),

  /**
   * Carries all other messages between nodes. Its handshake does not compare the cluster
   * identities, because the controller quorum has to tell a node why it is rejected. Each message
   * is checked instead.
   */
  CONTROL(PortKind.DATA),

  /** Carries all requests of a client outside of the cluster. */
  CLIENT(PortKind.CLIENT);

  private final PortKind port;

  ConnectionKind(PortKind port) {
    this.port = port;
  }

  /** Returns the kind that a handshake names, if there is one. */
  public static Optional<ConnectionKind> named(String name) {
    return Stream.of(values()).filter(it -> it.toString().equals(name)).findAny();
  }

  /** Returns the port that accepts connections of this kind. */
  public PortKind port() {
    return port;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
