package io.tidemark.cluster.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds free ports of the loopback address. They are below the range that the system uses for
 * outgoing connections, which could take a port before its node does.
 */
public final class FreePorts {
  private static final int FIRST = 20_000;
  private static final int LAST = 32_000;

  private FreePorts() {}

  /** Different ports, all free now. They are not reserved. */
  @SuppressWarnings("AddressSelection") // It is an address, not a name.
  public static List<Integer> find(int count) {
    List<ServerSocket> reserved = new ArrayList<>();
    while (reserved.size() < count) {
      int port = ThreadLocalRandom.current().nextInt(FIRST, LAST);
      try {
        reserved.add(new ServerSocket(port, 1, InetAddress.getByName("127.0.0.1")));
      } catch (BindException e) {
        // The port is in use: try another one.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    List<Integer> ports = reserved.stream().map(ServerSocket::getLocalPort).toList();
    reserved.forEach(FreePorts::close);
    return ports;
  }

  private static void close(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
