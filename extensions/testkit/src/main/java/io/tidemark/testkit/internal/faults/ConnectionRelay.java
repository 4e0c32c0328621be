package io.tidemark.testkit.internal.faults;

import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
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
  /** The key in the fault file that makes the node route its connections through relays. */
  static final String ENABLED = "relay";

  private static final int PROBE_MILLIS = 20;
  private static final int ACCEPT_MILLIS = (int) MINUTES.toMillis(1);
  private static final int BUFFER_BYTES = 32 << 10;

  private final InetSocketAddress target;
  private final AtomicInteger openDirections = new AtomicInteger(2);
  /** The connection from the node, or null until the relay has accepted it. */
  private volatile @Nullable Socket nodeSocket;
  /** The connection to the target, or null until it is established. */
  private volatile @Nullable Socket targetSocket;

  private ConnectionRelay(InetSocketAddress target) {
    this.target = target;
  }

  /** Returns the name of the fault that blocks the bytes that this node sends to a remote port. */
  static String cutTo(int port) {
    return "cut-to-" + port;
  }

  /** Returns the name of the fault that blocks the bytes that this node receives from a remote port. */
  static String cutFrom(int port) {
    return "cut-from-" + port;
  }

  /** Returns the name of the fault that makes this node connect to the target without a relay. */
  static String bypassFor(InetSocketAddress target) {
    // The faults are stored as properties, in whose names a colon is a separator.
    String ipAddress = target.getAddress().getHostAddress().replace(':', '-');
    return "bypass-" + ipAddress + "-" + target.getPort();
  }

  /**
   * Starts a relay to the target, and returns the relay's address. If the target is unresolved,
   * refuses connections or was passed to {@code NodeFaults.bypassRelay}, this method returns the original address, so that the node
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

  /** Returns the IP address on which the relay listens, which is the target's own if that is a loopback address. A node compares the address of a connection with the peer's DNS record, and would conclude from a difference that the peer has moved to another host. */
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

  /** Accepts the node's connection, connects to the target, and forwards bytes in both directions. */
  private void run(ServerSocket listener) {
    
    Socket accepted;
Socket connected = targetSocket;
try (listener) {
      listener.setSoTimeout(ACCEPT_MILLIS);
      accepted = listener.accept(); nodeSocket = accepted; if (connected == null) {
        // Connect only when neither direction is blocked, because a TCP handshake needs both.
        FaultHooks.awaitEnd(cutTo(target.getPort()));
        FaultHooks.awaitEnd(cutFrom(target.getPort()));
        connected = new Socket(target.getAddress(), target.getPort()); targetSocket = connected; } accepted.setTcpNoDelay(true); connected.setTcpNoDelay(true);
    } catch (IOException e) {
      closeBoth();
      return;
    }
    forwardBothWays(accepted, connected);
}

private void forwardBothWays(Socket accepted, Socket connected) {
start(() -> forward(connected, accepted, cutFrom(target.getPort())));
forward(accepted, connected, cutTo(target.getPort()));
  }

  /** Copies bytes in one direction until the connection closes. While the named fault is active, it holds back both the bytes and the close. */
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

  private static void close(@Nullable Closeable socket) {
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
