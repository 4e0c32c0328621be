package io.tidemark.bench.accounts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;

/** The way to the {@link AccountStore}; each thread has a connection, so that none waits. */
final class StoreClient {
  private record Connection(BufferedReader in, OutputStream out) {}

  private final int port;
  private final ThreadLocal<Connection> connections = ThreadLocal.withInitial(this::connect);

  StoreClient(int port) {
    this.port = port;
  }

  private Connection connect() {
    try {
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setTcpNoDelay(true);
      return new Connection(
          new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)),
          socket.getOutputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String ask(String question) {
    try {
      Connection connection = connections.get();
      connection.out().write((question + "\n").getBytes(UTF_8));
      return connection.in().readLine();
    } catch (IOException e) {
      connections.remove();
      throw new UncheckedIOException(e);
    }
  }
}
