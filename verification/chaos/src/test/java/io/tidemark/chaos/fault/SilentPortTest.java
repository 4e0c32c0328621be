package io.tidemark.chaos.fault;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.cluster.internal.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "Other kernels may refuse when a queue is full")
class SilentPortTest {
  private final InetSocketAddress port =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.find(1).get(0));

  @Test
  void connecting_to_the_port_of_an_exited_node_times_out_until_the_port_is_released()
      throws IOException {
    SilentPort silent = new SilentPort(port);
    assertThatThrownBy(this::connect).isInstanceOf(SocketTimeoutException.class);

    silent.close();
    assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
  }

  @Test
  void connecting_to_the_port_of_a_suspended_node_times_out() throws IOException {
    try (ServerSocket neverAccepts = new ServerSocket()) {
      neverAccepts.bind(port, 100);
      connect();

      SilentPort silent = new SilentPort(port);

      assertThatThrownBy(this::connect).isInstanceOf(SocketTimeoutException.class);
      silent.close();
    }
  }

  private void connect() throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(port, 200);
    }
  }
}
