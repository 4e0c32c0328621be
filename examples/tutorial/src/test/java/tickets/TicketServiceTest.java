package tickets;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.testkit.TidemarkProcesses;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TicketServiceTest {
  @RegisterExtension
  static final TidemarkProcesses NODES =
      TidemarkProcesses.threeNodes(TicketService.class).withPort("tickets.port");

  @Test
  void a_seat_and_its_ticket_survive_a_killed_node() throws Exception {
    assertEquals("yours", call(1, "PUT", "/ada/hamlet/7"));
    assertEquals("reserved", call(1, "POST", "/ada/hamlet/8"));

    int leader = NODES.leader(Show.TYPE, "hamlet");
    NODES.kill(leader);

    int other = leader % 3 + 1;
    assertEquals("taken", call(other, "PUT", "/ben/hamlet/7"));
    assertEquals("taken", call(other, "PUT", "/ben/hamlet/8"));
    assertEquals("yours", call(other, "PUT", "/ada/hamlet/8"));
    assertEquals("[hamlet/7, hamlet/8]", call(other, "GET", "/ada"));
  }

  private static String call(int node, String method, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + NODES.port(node, "tickets.port") + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).method(method, BodyPublishers.noBody()).build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body().strip();
  }
}
