package tickets;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;

/**
 * Does what a pod does in its first minute, so that the Dockerfile can store the loaded classes in
 * an AOT cache. It starts three nodes in one JVM, and sends each of them a few requests. The
 * working directory must contain a certificate for 127.0.0.1, and receives the nodes' data.
 */
final class TrainingRun {
  private static final int NODES = 3;
  private static final int FIRST_REMOTING_PORT = 25520;
  private static final int FIRST_HTTP_PORT = 8080;
  private static final int FIRST_MANAGEMENT_PORT = 8558;
  private static final Instant DEADLINE = Instant.now().plus(Duration.ofMinutes(10));

  /** Replaces what the StatefulSet provides. The long timeouts are for a busy build server. */
  private static final String SETTINGS =
      """
      tidemark.broker.id = %1$s
      tidemark.storage.directory = node-%1$s
      tidemark.controller.voters = ["127.0.0.1:25520", "127.0.0.1:25521", "127.0.0.1:25522"]
      tidemark.controller { session-timeout = 20 s, fetch-timeout = 10 s }
      tidemark.management.password = only-for-the-training-run
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %2$s }
      akka.remote.artery.ssl.rotating-keys-engine.secret-mount-point = "."
      akka.cluster.jmx.multi-mbeans-in-same-jvm = on
      tickets.port = %3$s
      akka.management.http.port = %4$s
      """;

  public static void main(String[] args) {
    try {
      for (int node = 0; node < NODES; node++) {
        TicketPod.start(settingsOf(node));
      }
      for (int node = 0; node < NODES; node++) {
        awaitSuccess("GET", FIRST_MANAGEMENT_PORT + node, "/ready");
        awaitSuccess("GET", FIRST_MANAGEMENT_PORT + node, "/alive");
        awaitSuccess("GET", FIRST_MANAGEMENT_PORT + node, "/metrics");
        awaitSuccess("POST", FIRST_HTTP_PORT + node, "/ada/hamlet/" + node);
        awaitSuccess("PUT", FIRST_HTTP_PORT + node, "/ada/hamlet/" + node);
      }
      // The data is thrown away, so the nodes need no graceful shutdown.
      Runtime.getRuntime().halt(0);
    } catch (Throwable failure) {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  private static Config settingsOf(int node) {
    String settings =
        SETTINGS.formatted(
            node, FIRST_REMOTING_PORT + node, FIRST_HTTP_PORT + node, FIRST_MANAGEMENT_PORT + node);
    return ConfigFactory.load(
        ConfigFactory.parseString(settings).withFallback(ConfigFactory.defaultApplication()));
  }

  private static void awaitSuccess(String method, int port, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    while (Instant.now().isBefore(DEADLINE)) {
      HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection();
      request.setRequestMethod(method);
      request.setReadTimeout((int) Duration.ofMinutes(5).toMillis());
      if (request.getResponseCode() == HttpURLConnection.HTTP_OK) {
        return;
      }
      Thread.sleep(500);
    }
    throw new IllegalStateException(method + " " + uri + " has not succeeded within ten minutes");
  }
}
