package io.tidemark.cluster.internal;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds free loopback ports for the nodes of tests and local clusters.
 *
 * <p>A port must stay free until its node binds it, and while that node restarts. The ports are
 * therefore below the ephemeral range that the operating system uses for outgoing connections, and
 * each JVM claims its own block of ports so that parallel tests do not collide.
 */
@SuppressWarnings("AddressSelection") // HOST is an IP address, so there is only one to select.
public final class FreePorts {
  private static final String HOST = "127.0.0.1";
  private static final int FIRST_PORT = 20_000;
  private static final int BLOCK_COUNT = 24;
  private static final int PORTS_PER_BLOCK = 500;

  /**
   * The distance between the ports that are handed out. The test kit uses the two ports after a
   * configured port for its other nodes.
   */
  private static final int PORTS_PER_SLOT = 3;

  private static final int SLOTS_PER_BLOCK = PORTS_PER_BLOCK / PORTS_PER_SLOT - 1;

  /** Reserves this JVM's block by staying bound to its first port until the process exits. */
  private static final Socket BLOCK_RESERVATION = claimBlock();

  /** The slot in this JVM's block that was tried last. Slots are used round-robin. */
  private static int lastSlot;

  private FreePorts() {}

  /**
   * Returns distinct ports that are currently free.
   *
   * @throws IllegalStateException if too few are free
   */
  public static synchronized List<Integer> find(int count) {
    List<Integer> ports = new ArrayList<>();
    for (int tries = 0; tries < SLOTS_PER_BLOCK && ports.size() < count; tries++) {
      lastSlot = lastSlot % SLOTS_PER_BLOCK + 1;
      int port = BLOCK_RESERVATION.getLocalPort() + PORTS_PER_SLOT * lastSlot;
      if (isFree(port)) {
        ports.add(port);
      }
    }
    if (ports.size() < count) {
      throw new IllegalStateException(
          "%s ports are needed, but only %s after port %s are free; stop other nodes"
              .formatted(count, ports.size(), BLOCK_RESERVATION.getLocalPort()));
    }
    return List.copyOf(ports);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(HOST, port));
      return true;
    } catch (IOException inUse) {
      return false;
    }
  }

  private static boolean tryBind(Socket socket, int port) {
    try {
      socket.bind(new InetSocketAddress(HOST, port));
      return true;
    } catch (IOException claimed) {
      return false;
    }
  }

  /**
   * Reserves a block of ports for this JVM, and returns the socket that is bound to its first port.
   */
  private static Socket claimBlock() {
    int firstBlock = ThreadLocalRandom.current().nextInt(BLOCK_COUNT);
    for (int i = 0; i < BLOCK_COUNT; i++) {
      int port = FIRST_PORT + (firstBlock + i) % BLOCK_COUNT * PORTS_PER_BLOCK;
      Socket socket = new Socket();
      if (tryBind(socket, port)) {
        return socket;
      }
    }
    throw new IllegalStateException(
        "%s processes already use the ports from %s; stop some of them"
            .formatted(BLOCK_COUNT, FIRST_PORT));
  }
}
