package io.tidemark.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.http.javadsl.server.Route;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.management.internal.http.DashboardRouteProvider;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class DashboardLoginTest {
  private static final String PASSWORD = "0123456789abcdef";
  private static final String RECORDS = "GET /tidemark/api/records?topic=orders&partition=0";
  private static final String DELETE = RECORDS.replace("GET", "DELETE") + "&before=0";
  private static final String TOPICS = "GET /tidemark/api/topics";
  private static final String LOCAL = "Host: 127.0.0.1";
  private static final String FOREIGN = "Host: foreign.example";

  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.singleNode();

  @BeforeAll
  static void createTopic() {
    KIT.createTopic("orders", 1);
  }

  /** The routes of a port with these settings. The test serves them on loopback in any case. */
  private static int serve(String host, String settings) {
    Config config =
        ConfigFactory.parseString(
                "akka.management.http.hostname = \"%s\", tidemark.management { %s }"
                    .formatted(host, settings))
            .withFallback(KIT.node(1).settings().config());
    Route routes = new DashboardRouteProvider(KIT.node(1)).routes(config, false);
    return DashboardClient.of(KIT.node(1), routes).port();
  }

  private static int status(int port, String request, String... headers) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      String text = request + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
      socket.getOutputStream().write(text.getBytes(UTF_8));
      return Integer.parseInt(new String(socket.getInputStream().readNBytes(12), 9, 3, UTF_8));
    }
  }

  private static String basic(String password) {
    return "Authorization: Basic "
        + Base64.getEncoder().encodeToString(("anybody:" + password).getBytes(UTF_8));
  }

  @Test
  void a_configured_password_is_required_as_basic_or_bearer_authentication() throws IOException {
    int port = serve("0.0.0.0", "password = " + PASSWORD);

    assertEquals(401, status(port, RECORDS, LOCAL));
    assertEquals(401, status(port, "GET /tidemark/", LOCAL));
    assertEquals(401, status(port, RECORDS, LOCAL, basic("")));
    assertEquals(401, status(port, DELETE, LOCAL, basic(PASSWORD + "0")));
    assertEquals(401, status(port, RECORDS, LOCAL, "Authorization: Other a=b"));
    assertEquals(200, status(port, RECORDS, FOREIGN, basic(PASSWORD)));
    assertEquals(200, status(port, RECORDS, FOREIGN, "Authorization: Bearer " + PASSWORD));
  }

  @Test
  void a_principal_without_a_password_can_list_topics_but_cannot_read_data_or_make_changes()
      throws IOException {
    for (String host : new String[] {"127.0.0.1", "0.0.0.0"}) {
      int port = serve(host, "principal = ada");

      assertEquals(200, status(port, TOPICS, LOCAL));
      assertEquals(403, status(port, RECORDS, LOCAL));
      assertEquals(403, status(port, "GET /tidemark/api/machine?type=show&id=a", LOCAL));
      assertEquals(403, status(port, "GET /tidemark/api/parked?type=show", LOCAL));
      assertEquals(403, status(port, "GET /tidemark/api/list?type=show&list=open", LOCAL));
      assertEquals(403, status(port, "PUT /tidemark/api/parked?type=show&id=a&key=b", LOCAL));
      assertEquals(403, status(port, DELETE, LOCAL));
    }
  }

  @Test
  void the_status_shows_exception_messages_only_to_users_who_may_read_records() throws Exception {
    BackgroundFailures.get(KIT.node(1)).report("Job 'mail'", "card 4711 is invalid");
    new DashboardClient(serve("127.0.0.1", ""))
        .await("status", it -> it.toString().contains("card 4711"));

    String shown =
        new DashboardClient(serve("0.0.0.0", "principal = ada")).get("status").toString();
    assertTrue(shown.contains("mail") && !shown.contains("card 4711"), shown);
  }

  @Test
  void a_loopback_port_without_a_password_rejects_a_foreign_host_header() throws IOException {
    assertEquals(403, status(serve("127.0.0.1", "principal = ada"), TOPICS, FOREIGN));
  }

  @Test
  void a_non_loopback_port_without_a_password_serves_only_addresses_and_configured_names()
      throws IOException {
    int port = serve("node-1", "principal = ada, allowed-hosts = [shop.example]");

    assertEquals(403, status(port, TOPICS, FOREIGN));
    assertEquals(403, status(port, TOPICS, "Host: 10.1.2.3.foreign.example"));
    for (String host : "10.1.2.3:8558 [fd00::1]:8558 localhost node-1 Shop.example".split(" ")) {
      assertEquals(200, status(port, TOPICS, "Host: " + host), host);
    }
  }

  @Test
  void a_non_loopback_port_rejects_api_requests_by_default() throws IOException {
    assertEquals(403, status(serve("0.0.0.0", ""), TOPICS, LOCAL));
  }

  @Test
  void a_short_password_is_rejected_without_appearing_in_the_error() {
    String error =
        assertThrows(IllegalArgumentException.class, () -> serve("0.0.0.0", "password = sesame"))
            .getMessage();

    assertTrue(error.contains("tidemark.management.password"), error);
    assertFalse(error.contains("sesame"), error);
  }

  @Test
  void every_script_module_is_served_but_only_with_the_password() throws IOException {
    int port = serve("0.0.0.0", "password = " + PASSWORD);
    Path folder = Path.of("src/main/resources/io/tidemark/management/internal/http/scripts");

    try (Stream<Path> scripts = Files.list(folder)) {
      for (Path module : scripts.filter(it -> !it.endsWith("bootstrap.js")).toList()) {
        String request = "GET /tidemark/scripts/" + module.getFileName();
        assertEquals(401, status(port, request, LOCAL), request);
        assertEquals(200, status(port, request, LOCAL, basic(PASSWORD)), request);
      }
    }
    assertEquals(404, status(port, "GET /tidemark/scripts/..%2Fpage.css", LOCAL, basic(PASSWORD)));
  }
}
