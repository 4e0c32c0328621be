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
  private static final int FIRST = 20_000;
  private static final int BLOCKS = 24;
  private static final int BLOCK_PORTS = 500;

  /**
   * The distance between the ports that are handed out. The test kit uses the two ports after a
   * configured port for its other nodes.
   */
  private static final int STEP = 3;

  private static final int STEPS = BLOCK_PORTS / STEP - 1;

  /** Reserves this JVM's block by staying bound to its first port until the process exits. */
  private static final Socket CLAIM = claimBlock();

  /** The slot in this JVM's block that was tried last. Slots are used round-robin. */
  private static int turn;

  private FreePorts() {}

  /**
   * Returns distinct ports that are currently free.
   *
   * @throws IllegalStateException if too few are free
   */
  public static synchronized List<Integer> find(int count) {
    List<Integer> ports = new ArrayList<>();
    for (int tries = 0; tries < STEPS && ports.size() < count; tries++) {
      turn = turn % STEPS + 1;
      int port = CLAIM.getLocalPort() + STEP * turn;
      if (isFree(port)) {
        ports.add(port);
      }
    }
    if (ports.size() < count) {
      throw new IllegalStateException(
          "%s ports are needed, but only %s after port %s are free; stop other nodes"
              .formatted(count, ports.size(), CLAIM.getLocalPort()));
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

  private static boolean binds(Socket socket, int port) {
    try {
      socket.bind(new InetSocketAddress(HOST, port));
      return true;
    } catch (IOException claimed) {
      return false;
    }
  }

  /** Reserves a block of ports for this JVM, and returns the socket that is bound to its first port. */
  private static Socket claimBlock() {
    int start = ThreadLocalRandom.current().nextInt(BLOCKS);
    for (int i = 0; i < BLOCKS; i++) {
      int port = FIRST + (start + i) % BLOCKS * BLOCK_PORTS;
      Socket socket = new Socket();
      if (binds(socket, port)) {
        return socket;
      }
    }
    throw new IllegalStateException(
        "%s processes already use the ports from %s; stop some of them".formatted(BLOCKS, FIRST));
  }
}
