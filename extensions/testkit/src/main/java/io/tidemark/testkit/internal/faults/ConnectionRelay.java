package io.tidemark.testkit.internal.faults;

import static java.util.concurrent.TimeUnit.MINUTES;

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
import org.jspecify.annotations.Nullable;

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

  private static final int PROBE_TIMEOUT_MS = 20;
  private static final int ACCEPT_TIMEOUT_MS = (int) MINUTES.toMillis(1);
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
  static String outboundBlockFault(int port) {
    return "cut-to-" + port;
  }

  /**
   * Returns the name of the fault that blocks the bytes that this node receives from a remote port.
   */
  static String inboundBlockFault(int port) {
    return "cut-from-" + port;
  }

  /**
   * Returns the name of the fault that discards the bytes that this node receives from a remote
   * port, but lets the node see the connection close.
   */
  static String inboundDiscardFault(int port) {
    return "discard-from-" + port;
  }

  /** Returns the name of the fault that makes this node connect to the target without a relay. */
  static String bypassFault(InetSocketAddress target) {
    // The faults are stored as properties, in whose names a colon is a separator.
    String ipAddress = target.getAddress().getHostAddress().replace(':', '-');
    return "bypass-" + ipAddress + "-" + target.getPort();
  }

  /**
   * Starts a relay to the target, and returns the relay's address. If the target is unresolved,
   * refuses connections or was passed to {@code NodeFaults.bypassRelay}, this method returns the
   * original address, so that the node sees the real error or timeout.
   */
  static SocketAddress route(SocketAddress address) {
    if (!(address instanceof InetSocketAddress target) || target.isUnresolved()) {
      return address;
    }
    if (FaultHooks.isActive(bypassFault(target))) {
      return address;
    }
    ConnectionRelay relay = new ConnectionRelay(target);
    try {
      relay.probeTarget();
      ServerSocket listener = new ServerSocket(0, 1, relay.listenAddress());
      startDaemonThread(() -> relay.acceptAndForward(listener));
      return listener.getLocalSocketAddress();
    } catch (ConnectException refused) {
      return address;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the IP address on which the relay listens, which is the target's own if that is a
   * loopback address. A node compares the address of a connection with the peer's DNS record, and
   * would conclude from a difference that the peer has moved to another host.
   */
  private InetAddress listenAddress() {
    InetAddress address = target.getAddress();
    return address.isLoopbackAddress() ? address : InetAddress.getLoopbackAddress();
  }

  /**
   * Tries to connect, to find out whether the target refuses connections. It runs on the node's own
   * thread, so the timeout is short.
   */
  private void probeTarget() throws IOException {
    if (FaultHooks.isActive(PacketLoss.FAULT)
        || FaultHooks.isActive(outboundBlockFault(target.getPort()))
        || FaultHooks.isActive(inboundBlockFault(target.getPort()))) {
      return;
    }
    Socket socket = new Socket();
    try {
      socket.connect(target, PROBE_TIMEOUT_MS);
      targetSocket = socket;
    } catch (SocketTimeoutException e) {
      close(socket);
    } catch (IOException e) {
      close(socket);
      throw new ConnectException(e.getMessage());
    }
  }

  /**
   * Accepts the node's connection, connects to the target, and forwards bytes in both directions.
   */
  private void acceptAndForward(ServerSocket listener) {

    Socket accepted;
    Socket connected = targetSocket;
    try (listener) {
      listener.setSoTimeout(ACCEPT_TIMEOUT_MS);
      accepted = listener.accept();
      nodeSocket = accepted;
      if (connected == null) {
        // Connect only when neither direction is blocked, because a TCP handshake needs both.
        FaultHooks.awaitFaultEnd(outboundBlockFault(target.getPort()));
        FaultHooks.awaitFaultEnd(inboundBlockFault(target.getPort()));
        PacketLoss.awaitDelivery();
        connected = new Socket(target.getAddress(), target.getPort());
        targetSocket = connected;
      }
      accepted.setTcpNoDelay(true);
      connected.setTcpNoDelay(true);
    } catch (IOException e) {
      closeBoth();
      return;
    }
    forwardBothWays(accepted, connected);
  }

  private void forwardBothWays(Socket accepted, Socket connected) {
    startDaemonThread(() -> forward(connected, accepted, inboundBlockFault(target.getPort())));
    forward(accepted, connected, outboundBlockFault(target.getPort()));
  }

  /**
   * Copies bytes in one direction until the connection closes. While the named fault is active, it
   * holds back both the bytes and the close.
   */
  private void forward(Socket from, Socket to, String blockingFault) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      for (int bytesRead; (bytesRead = from.getInputStream().read(buffer)) >= 0; ) {
        FaultHooks.awaitFaultEnd(blockingFault);
        PacketLoss.awaitDelivery();
        if (!from.equals(targetSocket)
            || !FaultHooks.isActive(inboundDiscardFault(target.getPort()))) {
          to.getOutputStream().write(buffer, 0, bytesRead);
        }
      }
      FaultHooks.awaitFaultEnd(blockingFault);
      PacketLoss.awaitDelivery();
      to.shutdownOutput();
      if (openDirections.decrementAndGet() == 0) {
        closeBoth();
      }
    } catch (IOException e) {
      FaultHooks.awaitFaultEnd(blockingFault);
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

  private static void startDaemonThread(Runnable task) {
    Thread thread = new Thread(task, "faults-relay");
    thread.setDaemon(true);
    thread.start();
  }
}
