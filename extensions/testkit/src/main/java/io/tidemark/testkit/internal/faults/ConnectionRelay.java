package io.tidemark.testkit.internal.faults;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP proxy for one outgoing connection of a node under test, used to simulate network
 * partitions. While the test blocks a direction, the relay holds back both data and the closing of
 * the connection, as happens in TCP when packets are lost.
 *
 * <p>The relay runs inside the connecting node's JVM. An external proxy would accept connections on
 * behalf of a crashed node, and so hide the refused connections by which nodes detect a crash.
 */
final class ConnectionRelay {
  static final String ENABLED = "relay";

  private static final int PROBE_MILLIS = 20;
  private static final int ACCEPT_MILLIS = 60_000;
  private static final int BUFFER_BYTES = 32 << 10;

  private final InetSocketAddress target;
  private final AtomicInteger openDirections = new AtomicInteger(2);
  private volatile Socket nodeSocket;
  private volatile Socket targetSocket;

  private ConnectionRelay(InetSocketAddress target) {
    this.target = target;
  }

  static String cutTo(int port) {
    return "cut-to-" + port;
  }

  static String cutFrom(int port) {
    return "cut-from-" + port;
  }

  static String bypassFor(InetSocketAddress target) {
    // The faults are stored as properties, in whose names a colon is a separator.
    String ipAddress = target.getAddress().getHostAddress().replace(':', '-');
    return "bypass-" + ipAddress + "-" + target.getPort();
  }

  /**
   * Starts a relay to the target, and returns the relay's address. If the target is unresolved,
   * refuses connections or is known to be silent, returns the original address, so that the node
   * sees the real error or timeout.
   */
  static SocketAddress route(SocketAddress to) {
    if (!(to instanceof InetSocketAddress target) || target.isUnresolved()) {
      return to;
    }
    if (FaultHooks.isOn(bypassFor(target))) {
      return to;
    }
    ConnectionRelay relay = new ConnectionRelay(target);
    try {
      relay.probe();
      ServerSocket listener = new ServerSocket(0, 1, relay.listenAddress());
      start(() -> relay.run(listener));
      return listener.getLocalSocketAddress();
    } catch (ConnectException refused) {
      return to;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the target's own IP address if it is a loopback address. A node compares the address of
   * a connection with the peer's DNS record, and would take a difference for a replaced host.
   */
  private InetAddress listenAddress() {
    InetAddress address = target.getAddress();
    return address.isLoopbackAddress() ? address : InetAddress.getLoopbackAddress();
  }

  /**
   * Tries to connect, to find out whether the target refuses connections. It runs on the node's own
   * thread, so the timeout is short.
   */
  private void probe() throws IOException {
    if (FaultHooks.isOn(cutTo(target.getPort())) || FaultHooks.isOn(cutFrom(target.getPort()))) {
      return;
    }
    Socket socket = new Socket();
    try {
      socket.connect(target, PROBE_MILLIS);
      targetSocket = socket;
    } catch (SocketTimeoutException e) {
      close(socket);
    } catch (IOException e) {
      close(socket);
      throw new ConnectException(e.getMessage());
    }
  }

  private void run(ServerSocket listener) {
    String outward = cutTo(target.getPort());
    String inward = cutFrom(target.getPort());
    try (listener) {
      listener.setSoTimeout(ACCEPT_MILLIS);
      nodeSocket = listener.accept();
      if (targetSocket == null) {
        // Connect only when neither direction is blocked, because a TCP handshake needs both.
        FaultHooks.awaitEnd(outward);
        FaultHooks.awaitEnd(inward);
        targetSocket = new Socket(target.getAddress(), target.getPort());
      }
      nodeSocket.setTcpNoDelay(true);
      targetSocket.setTcpNoDelay(true);
    } catch (IOException e) {
      closeBoth();
      return;
    }
    start(() -> forward(targetSocket, nodeSocket, inward));
    forward(nodeSocket, targetSocket, outward);
  }

  private void forward(Socket from, Socket to, String cut) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      for (int bytes; (bytes = from.getInputStream().read(buffer)) >= 0; ) {
        FaultHooks.awaitEnd(cut);
        to.getOutputStream().write(buffer, 0, bytes);
      }
      FaultHooks.awaitEnd(cut);
      to.shutdownOutput();
      if (openDirections.decrementAndGet() == 0) {
        closeBoth();
      }
    } catch (IOException e) {
      FaultHooks.awaitEnd(cut);
      closeBoth();
    }
  }

  private void closeBoth() {
    close(nodeSocket);
    close(targetSocket);
  }

  private static void close(Closeable socket) {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void start(Runnable task) {
    Thread thread = new Thread(task, "faults-relay");
    thread.setDaemon(true);
    thread.start();
  }
}
