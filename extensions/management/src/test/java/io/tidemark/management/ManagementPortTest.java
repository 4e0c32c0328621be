package io.tidemark.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.cluster.Tidemark;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ManagementPortTest {
  @Test
  void idle_connections_are_closed_and_do_not_lock_out_health_checks() throws Exception {
    List<Socket> idle = new ArrayList<>();
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings("akka.management.http.port = 0").start()) {
      int port = TidemarkManagement.start(kit.node(1)).toCompletableFuture().join().port();
      // More than Akka HTTP accepts.
      for (int i = 0; i < 1_100; i++) {
        Socket socket = connect(port);
        idle.add(socket);
        socket.getOutputStream().write("GET /alive HTTP/1.1\r\n\r\n".getBytes(UTF_8), 0, i % 20);
      }
      try (Socket probe = connect(port)) {
        probe
            .getOutputStream()
            .write("GET /alive HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".getBytes(UTF_8));
        String response = new String(probe.getInputStream().readAllBytes(), UTF_8);
        assertTrue(response.startsWith("HTTP/1.1 200"), response);
      }
      assertEquals(-1, idle.get(idle.size() - 1).getInputStream().read());
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  void metrics_are_served_once_for_each_connection_and_not_to_a_foreign_host() throws Exception {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings("akka.management.http.port = 0").start()) {
      int port = TidemarkManagement.start(kit.node(1)).toCompletableFuture().join().port();
      String scrape = "GET /metrics HTTP/1.1\r\nHost: %s\r\nConnection: keep-alive\r\n\r\n";

      assertThat(exchange(port, scrape.formatted("10.1.2.3:8558").repeat(2)))
          .startsWith("HTTP/1.1 200")
          .contains("Connection: close", "Content-Type: text/plain; charset=UTF-8")
          .containsOnlyOnce("# TYPE tidemark_ready ");
      assertThat(exchange(port, scrape.formatted("foreign.example")))
          .startsWith("HTTP/1.1 403")
          .contains("tidemark.management.allowed-hosts");
      assertThat(
              exchange(port, "GET /unknown HTTP/1.0\r\nHost: a\r\nConnection: keep-alive\r\n\r\n"))
          .contains("Connection: close");
    }
  }

  /** Sends the text, and returns all that arrives until the node closes the connection. */
  private static String exchange(int port, String request) throws IOException {
    try (Socket socket = connect(port)) {
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @Test
  void stopping_closes_the_port_and_removes_the_meters_while_the_node_keeps_running()
      throws Exception {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings("akka.management.http.port = 0").start()) {
      TidemarkManagement management =
          TidemarkManagement.start(kit.node(1)).toCompletableFuture().join();
      connect(management.port()).close();
      Tidemark node = Tidemark.get(kit.node(1));
      var registry = new SimpleMeterRegistry();
      var own = registry.counter("orders");
      TidemarkMetrics metrics = new TidemarkMetrics(node);
      metrics.bindTo(registry);

      for (int i = 0; i < 2; i++) {
        management.stop().toCompletableFuture().join();
        metrics.stop().toCompletableFuture().join();
      }

      assertThrows(ConnectException.class, () -> connect(management.port()));
      assertEquals(List.of(own), registry.getMeters());
      kit.createTopic("after-the-stop", 1);
      node.markApplicationStarted();
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(node::isReady);
    }
  }

  private static Socket connect(int port) throws IOException {
    Socket socket = new Socket("127.0.0.1", port);
    socket.setSoTimeout(30_000);
    return socket;
  }
}
