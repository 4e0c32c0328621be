package tickets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testkit.TidemarkProcesses;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TicketPodTest {
  /** Outside of Kubernetes, there is neither a certificate nor a secret with the password. */
  private static final String LOCAL_SETTINGS =
      """
      akka.remote.artery.transport = tcp
      akka.remote.artery.bind { hostname = "", port = "" }
      akka.management.http.bind-hostname = "127.0.0.1"
      tidemark.ports.artery = off
      tidemark.security.authorization = off
      tidemark.management { principal = "", password = "" }
      """;

  @RegisterExtension
  static final TidemarkProcesses NODE =
      TidemarkProcesses.singleNode(TicketPod.class)
          .withPort("tickets.port")
          .withManagement()
          .withSettings(LOCAL_SETTINGS);

  @Test
  void a_ready_node_sells_seats_and_serves_metrics() throws Exception {
    assertEquals("yours", call("tickets.port", "PUT", "/ada/hamlet/7"));
    assertTrue(call("akka.management.http.port", "GET", "/metrics").contains("tidemark_ready"));
  }

  private static String call(String portSetting, String method, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + NODE.port(1, portSetting) + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).method(method, BodyPublishers.noBody()).build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body().strip();
  }
}
