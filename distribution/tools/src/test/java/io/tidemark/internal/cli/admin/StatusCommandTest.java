package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
  @Test
  void status_exits_with_3_for_an_unreachable_node_and_with_2_for_a_malformed_address() {
    assertEquals(
        3, Main.execute("status", "--json", "--at", "127.0.0.1:" + FreePorts.find(1).get(0)));
    assertEquals(2, Main.execute("status", "--at", "127.0.0.1"));
    assertEquals(2, Main.execute("status", "--at", "127.0.0.1:99999"));
  }

  @Test
  void a_missing_password_gets_advice_about_the_password_and_not_about_ports() throws IOException {
    assertThat(statusPrintedFor(401, "{\"error\": \"The password is missing or wrong\"}"))
        .contains("TIDEMARK_PASSWORD")
        .doesNotContain("management port");
  }

  @Test
  void a_rejection_by_the_dashboard_is_printed_without_advice_about_ports() throws IOException {
    assertThat(statusPrintedFor(403, "{\"error\": \"Set a password\"}"))
        .contains("Set a password")
        .doesNotContain("management port");
  }

  @Test
  void a_response_of_another_http_server_gets_advice_about_ports() throws IOException {
    assertThat(statusPrintedFor(404, "{}")).contains("HTTP status 404", "management port");
  }

  /** Runs the command against a server that sends this response, and returns what it prints. */
  private static String statusPrintedFor(int httpStatus, String json) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().set("Content-Type", "application/json");
          exchange.sendResponseHeaders(httpStatus, 0);
          exchange.getResponseBody().write(json.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream standardOutput = System.out;
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      assertEquals(3, Main.execute("status", "--at", "127.0.0.1:" + server.getAddress().getPort()));
    } finally {
      System.setOut(standardOutput);
      server.stop(0);
    }
    return printed.toString(UTF_8);
  }
}
