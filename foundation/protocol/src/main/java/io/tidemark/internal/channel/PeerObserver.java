package io.tidemark.internal.channel;

/**
 * Learns whether one registered process of a peer accepts connections. The methods must not block.
 */
public interface PeerObserver {
  /** Reports that this node has opened a connection to the process's port. */
  void handleConnected();

  /**
   * Reports that nothing listens on the process's port, or that another process has its address.
   *
   * @param hasExited whether the port was open before, and the peer has no other connection to this
   *     node. Otherwise a firewall or an outdated DNS answer may be the cause
   */
  void handleRefused(boolean hasExited);
}
