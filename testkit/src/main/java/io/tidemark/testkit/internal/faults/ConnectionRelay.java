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
 * Carries one outgoing connection of a node, inside that node's process. While a direction is cut,
 * its bytes wait, as in TCP when packets are lost. So does the end of the connection.
 *
 * <p>A proxy in another process would accept connections for a dead node. Nodes detect a dead
 * process by a refused connection, so a refusal must reach them.
 */
final class ConnectionRelay {
  static final String ENABLED = "relay";

  private static final int PROBE_MILLIS = 20;
  private static final int ACCEPT_MILLIS = 60_000;
  private static final int BUFFER_BYTES = 32 << 10;

  private final InetSocketAddress target;
  private final AtomicInteger openDirections = new AtomicInteger(2);
  private volatile Socket near;
  private volatile Socket far;

  private ConnectionRelay(InetSocketAddress target) {
    this.target = target;
  }

  static String cutTo(int port) {
    return "cut-to-" + port;
  }

  static String cutFrom(int port) {
    return "cut-from-" + port;
  }

  /** Returns the address to connect to instead. */
  static SocketAddress route(SocketAddress to) {
    if (!(to instanceof InetSocketAddress target) || target.isUnresolved()) {
      return to;
    }
    ConnectionRelay relay = new ConnectionRelay(target);
    try {
      relay.probe();
      ServerSocket entrance = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      start(() -> relay.run(entrance));
      return entrance.getLocalSocketAddress();
    } catch (ConnectException refused) {
      return to;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs on the node's own thread, so it must not wait for long. */
  private void probe() throws IOException {
    if (FaultHooks.isOn(cutTo(target.getPort())) || FaultHooks.isOn(cutFrom(target.getPort()))) {
      return;
    }
    Socket socket = new Socket();
    try {
      socket.connect(target, PROBE_MILLIS);
      far = socket;
    } catch (SocketTimeoutException e) {
      close(socket);
    } catch (IOException e) {
      close(socket);
      throw new ConnectException(e.getMessage());
    }
  }

  private void run(ServerSocket entrance) {
    String outward = cutTo(target.getPort());
    String inward = cutFrom(target.getPort());
    try (entrance) {
      entrance.setSoTimeout(ACCEPT_MILLIS);
      near = entrance.accept();
      if (far == null) {
        // TCP's handshake needs both directions.
        FaultHooks.awaitEnd(outward);
        FaultHooks.awaitEnd(inward);
        far = new Socket(target.getAddress(), target.getPort());
      }
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
    } catch (IOException e) {
      closeBoth();
      return;
    }
    start(() -> carry(far, near, inward));
    carry(near, far, outward);
  }

  private void carry(Socket from, Socket to, String cut) {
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
    close(near);
    close(far);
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
