package io.tidemark.example.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShopTest {
  private static final String HEADERS =
      "POST /orders HTTP/1.1\r\nHost: shop\r\nContent-Type: text/plain\r\nContent-Length: 3\r\n"
          + "Expect: 100-continue\r\nConnection: close\r\n\r\n";

  @TempDir Path dir;
  private final List<Process> processes = new ArrayList<>();

  @Test
  void a_request_in_flight_is_stored_after_sigterm_and_then_the_node_stops_gracefully()
      throws Exception {
    Process shop = start(1, freePort());
    int port = awaitHttpPort(1);
    awaitReady(port);
    try (Socket client = new Socket("127.0.0.1", port)) {
      client.setSoTimeout(60_000);
      client.getOutputStream().write(HEADERS.getBytes(UTF_8));
      // "100 Continue": the server has begun the request, and waits for its body.
      client.getInputStream().readNBytes("HTTP/1.1 100".length());

      shop.destroy();
      awaitLine(1, "Commencing graceful shutdown");
      client.getOutputStream().write("tea".getBytes(UTF_8));

      String answer = new String(client.getInputStream().readAllBytes(), UTF_8);
      assertTrue(answer.contains("offset 0"), answer);
    }
    assertTrue(shop.waitFor(1, TimeUnit.MINUTES));
    String log = Files.readString(logOf(1));
    int served = log.indexOf("Graceful shutdown complete");
    assertFalse(log.substring(0, served).contains("CoordinatedShutdown"), log);
    assertTrue(log.substring(served).contains("Successfully shut down"), log);
  }

  @Test
  void a_node_waits_for_a_late_voter_and_its_readiness_probe_says_why() throws Exception {
    int firstPort = freePort();
    int secondPort = freePort();
    String[] options = {
      "-Dtidemark.controller.voters.0=127.0.0.1:" + firstPort,
      "-Dtidemark.controller.voters.1=127.0.0.1:" + secondPort,
      "-Dtidemark.client.api-timeout=8s"
    };
    start(1, firstPort, options);
    int port = awaitHttpPort(1);

    // The node logs this line after 10 s, when a request without a controller has timed out.
    awaitLine(1, "Node 1 is still starting");
    HttpResponse<String> readiness = probe(port, "readiness");
    assertEquals(503, readiness.statusCode());
    assertTrue(readiness.body().contains("it waits for a controller"), readiness.body());
    assertEquals(200, probe(port, "liveness").statusCode());

    start(2, secondPort, options);
    awaitReady(port);
  }

  @AfterEach
  void stopProcesses() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  private Process start(int node, int remotingPort, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            "-Dserver.port=0",
            "-Dakka.remote.artery.canonical.port=" + remotingPort,
            "-Dtidemark.broker.id=" + node,
            "-Dtidemark.ports.client=0",
            "-Dtidemark.storage.directory=" + dir.resolve("data-" + node),
            Shop.class.getName()));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(logOf(node).toFile())
            .start();
    processes.add(process);
    return process;
  }

  private Path logOf(int node) {
    return dir.resolve("log-" + node);
  }

  private static int freePort() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return free.getLocalPort();
    }
  }

  private int awaitHttpPort(int node) {
    return Integer.parseInt(awaitLine(node, "Tomcat started on port (\\d+)").group(1));
  }

  private static void awaitReady(int port) {
    await().atMost(Duration.ofMinutes(1)).until(() -> probe(port, "readiness").statusCode() == 200);
  }

  private static HttpResponse<String> probe(int port, String name)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:%s/actuator/health/%s".formatted(port, name));
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private Matcher awaitLine(int node, String regex) {
    Pattern line = Pattern.compile(regex);
    String log =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> Files.readString(logOf(node)), text -> line.matcher(text).find());
    Matcher found = line.matcher(log);
    assertTrue(found.find());
    return found;
  }
}
