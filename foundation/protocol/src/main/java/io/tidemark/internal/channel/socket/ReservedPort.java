package io.tidemark.internal.channel.socket;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;

/**
 * Holds a free TCP port's number for a listener that may be needed later. The socket is bound but
 * does not listen, so the operating system refuses every connection to it.
 */
public final class ReservedPort implements AutoCloseable {
  private final SocketChannel socket = SocketChannel.open();
  private final int number;

  public ReservedPort(String host) throws IOException {
    try {
      this.number = socket.bind(new InetSocketAddress(host, 0)).socket().getLocalPort();
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  public int number() {
    return number;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot release the port " + number, e);
    }
  }
}
