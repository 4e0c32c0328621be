package io.tidemark.example.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShopTest {
  private static final String HEADERS =
      "POST /orders HTTP/1.1\r\nHost: shop\r\nContent-Type: text/plain\r\nContent-Length: 3\r\n"
          + "Expect: 100-continue\r\nConnection: close\r\n\r\n";

  @TempDir Path dir;

  @Test
  void a_request_in_flight_is_stored_after_sigterm_and_then_the_node_stops_gracefully()
      throws Exception {
    Process shop = start();
    try {
      int port = Integer.parseInt(awaitLine("Tomcat started on port (\\d+)").group(1));
      try (Socket client = new Socket("127.0.0.1", port)) {
        client.setSoTimeout(60_000);
        client.getOutputStream().write(HEADERS.getBytes(UTF_8));
        // "100 Continue": the server has begun the request, and waits for its body.
        client.getInputStream().readNBytes("HTTP/1.1 100".length());

        shop.destroy();
        awaitLine("Commencing graceful shutdown");
        client.getOutputStream().write("tea".getBytes(UTF_8));

        String answer = new String(client.getInputStream().readAllBytes(), UTF_8);
        assertTrue(answer.contains("offset 0"), answer);
      }
      assertTrue(shop.waitFor(1, TimeUnit.MINUTES));
      String log = Files.readString(dir.resolve("log"));
      int served = log.indexOf("Graceful shutdown complete");
      assertFalse(log.substring(0, served).contains("CoordinatedShutdown"), log);
      assertTrue(log.substring(served).contains("Successfully shut down"), log);
    } finally {
      shop.destroyForcibly().waitFor();
    }
  }

  private Process start() throws IOException {
    int remoting;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      remoting = free.getLocalPort();
    }
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            "-Dserver.port=0",
            "-Dakka.remote.artery.canonical.port=" + remoting,
            "-Dtidemark.ports.client=0",
            "-Dtidemark.storage.directory=" + dir.resolve("data"),
            Shop.class.getName())
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("log").toFile())
        .start();
  }

  private Matcher awaitLine(String regex) {
    Pattern line = Pattern.compile(regex);
    String log =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> Files.readString(dir.resolve("log")), text -> line.matcher(text).find());
    Matcher found = line.matcher(log);
    assertTrue(found.find());
    return found;
  }
}
