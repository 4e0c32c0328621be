package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import io.tidemark.internal.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistoryCommandTest {
  private static final String PAGE =
      """
      {"highest": 3, "deletedTo": 0, "next": %s, "state": null,
       "events": [{"sequenceNr": %s, "timeMs": 0, "type": "Paid", "tags": [], "value": "a\\u001bb"}]}
      """;

  @Test
  void all_pages_of_an_entitys_events_are_printed_with_control_characters_escaped()
      throws IOException {
    HttpServer node =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    node.createContext(
        "/tidemark/api/entity",
        call -> {
          boolean isFirst = call.getRequestURI().getQuery().equals("id=Bill|1&from=2");
          byte[] page = (isFirst ? PAGE.formatted(3, 2) : PAGE.formatted(0, 3)).getBytes(UTF_8);
          call.getResponseHeaders().add("Content-Type", "application/json");
          call.sendResponseHeaders(200, page.length);
          call.getResponseBody().write(page);
          call.close();
        });
    node.start();
    PrintStream usual = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      String at = "127.0.0.1:" + node.getAddress().getPort();
      assertEquals(0, Main.execute("history", "--at", at, "--from", "2", "Bill|1"));
    } finally {
      System.setOut(usual);
      node.stop(0);
    }

    assertEquals(
        List.of(
            "2  1970-01-01T00:00:00Z  Paid a\\u001bb", "3  1970-01-01T00:00:00Z  Paid a\\u001bb"),
        printed.toString(UTF_8).lines().toList());
  }
}
