package io.tidemark.failover.internal;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class RemotingProbeTest {
  private static final InetAddress HOST = InetAddress.ofLiteral("127.0.0.1");

  private static boolean isBlocked(int port) {
    return RemotingProbe.isBlocked(new Address("akka", "app", HOST.getHostAddress(), port));
  }

  @Test
  void a_port_whose_process_is_too_busy_to_accept_connections_is_not_blocked() throws IOException {
    try (var busy = new ServerSocket(0, /* backlog= */ 10, HOST)) {
      assertThat(isBlocked(busy.getLocalPort())).isFalse();
    }
  }

  @Test
  void a_port_that_admits_no_connection_is_blocked() throws IOException {
    try (var notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(HOST, 0));

      assertThat(isBlocked(notListening.getLocalPort())).isTrue();
    }
  }
}
