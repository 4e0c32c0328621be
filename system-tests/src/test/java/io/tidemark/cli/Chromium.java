package io.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Headless Chromium, by the WebDriver protocol. Needs {@code chromedriver} on the path. */
final class Chromium implements AutoCloseable {
  static final String ENTER = "\uE007";

  private final ObjectMapper json = new ObjectMapper();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Process driver;
  private String base;

  Chromium() throws IOException {
    int port = FreePorts.find(1).get(0);
    base = "http://127.0.0.1:" + port;
    driver =
        new ProcessBuilder("chromedriver", "--port=" + port)
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target", "chromedriver.log").toFile())
            .start();
  }

  void open(String url) throws Exception {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--disable-background-networking",
                "--disable-component-update",
                "--no-proxy-server",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"));
    if (System.getProperty("user.name").equals("root")) {
      arguments.add("--no-sandbox");
    }
    Polling.untilContains(() -> call("/status", null).path("ready").asText(), "true");
    Map<String, Object> capabilities =
        Map.of(
            "goog:chromeOptions",
            Map.of("args", arguments),
            "goog:loggingPrefs",
            Map.of("performance", "ALL", "browser", "SEVERE"));
    String session =
        call("/session", Map.of("capabilities", Map.of("alwaysMatch", capabilities)))
            .get("sessionId")
            .asText();
    base += "/session/" + session;
    call("/url", Map.of("url", url));
  }

  void screen(int width, int height, String scheme) throws Exception {
    devTools(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    devTools(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  private void devTools(String command, Map<String, Object> parameters) throws Exception {
    call("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
  }

  String evaluate(String expression) throws Exception {
    return call("/execute/sync", Map.of("script", "return " + expression, "args", List.of()))
        .asText();
  }

  void await(String selector, String text) throws Exception {
    Polling.untilContains(
        () -> evaluate("document.querySelector('" + selector + "').innerText"), text);
  }

  /** Waits until the element is visible. */
  void type(String selector, String keys) throws Exception {
    Polling.untilContains(
        () -> evaluate("document.querySelector(\"" + selector + "\")?.checkVisibility()"), "true");
    String element =
        call("/element", Map.of("using", "css selector", "value", selector))
            .elements()
            .next()
            .asText();
    call("/element/" + element + "/value", Map.of("text", keys));
  }

  void screenshot(String name) throws Exception {
    Files.write(
        Path.of("target", name + ".png"),
        Base64.getDecoder().decode(call("/screenshot", null).asText()));
  }

  /** Errors of scripts, and everything that the page's policy has blocked. */
  List<String> errors() throws Exception {
    return call("/se/log", Map.of("type", "browser")).findValuesAsText("message");
  }

  /** The {@code host:port} of each request to the network. */
  Set<String> servers() throws Exception {
    Set<String> servers = new TreeSet<>();
    for (String entry :
        call("/se/log", Map.of("type", "performance")).findValuesAsText("message")) {
      String url = json.readTree(entry).at("/message/params/request/url").asText();
      if (url.startsWith("http")) {
        servers.add(URI.create(url).getHost() + ":" + URI.create(url).getPort());
      }
    }
    return servers;
  }

  private JsonNode call(String path, Object body) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(base + path)).timeout(Duration.ofMinutes(2));
    if (body != null) {
      request.POST(HttpRequest.BodyPublishers.ofByteArray(json.writeValueAsBytes(body)));
    }
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response::body);
    return json.readTree(response.body()).get("value");
  }

  @Override
  public void close() {
    driver.descendants().forEach(ProcessHandle::destroyForcibly);
    driver.destroyForcibly();
  }
}
