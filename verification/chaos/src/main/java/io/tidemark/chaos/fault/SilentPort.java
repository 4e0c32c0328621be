package io.tidemark.chaos.fault;

import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;

/**
 * Makes connection attempts to a loopback port time out, as they do when no host has the address.
 * An unused loopback port would refuse them at once, which tells the caller much more.
 *
 * <p>A packet filter needs root privileges. This class instead fills the accept queue of a listener
 * that never accepts, after which the kernel drops further connection requests. The listener is
 * either its own, or that of a suspended node which still has the port.
 */
final class SilentPort implements Closeable {
  private static final int CONNECT_MILLIS = 100;

  /**
   * The limit on attempts to fill the accept queue, which is well above the longest queue of a
   * node's ports.
   */
  private static final int MAX_CONNECTIONS = 5_000;

  private final ServerSocket listener = new ServerSocket();

  SilentPort(InetSocketAddress port) throws IOException {
    try {
      listener.bind(port, 1);
    } catch (BindException suspendedNodeListens) {
      listener.close();
    }
    // A connection keeps its place in the queue after it has been closed.
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      try (Socket socket = new Socket()) {
        socket.connect(port, CONNECT_MILLIS);
      } catch (SocketTimeoutException queueIsFull) {
        return;
      }
    }
    throw new IOException(
        "Cannot silence " + port + ", because a process accepts connections there");
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
