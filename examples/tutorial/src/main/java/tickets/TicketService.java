package tickets;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;

/**
 * One node: PUT /CUSTOMER/SHOW/SEAT buys a seat, POST with the same path reserves it, and GET
 * /CUSTOMER lists the tickets.
 */
public final class TicketService {
  public static void main(String[] args) throws IOException {
    Config config = ConfigFactory.load();
    Tidemark.checkSettings(config); // Throws if a setting is invalid.
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", config.getInt("tickets.port"));
    HttpServer http = HttpServer.create(address, 0);

    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "tickets", config);
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    node.whenFailed().thenRun(system::terminate); // For example, with another cluster's data.
    BoxOffice office = new BoxOffice(system);

    http.createContext("/", request -> handle(office, request));
    http.setExecutor(Executors.newFixedThreadPool(16));
    http.start();
  }

  static void handle(BoxOffice office, HttpExchange request) throws IOException {
    String path = request.getRequestURI().getPath();
    String call = request.getRequestMethod() + " " + path;
    String[] parts = path.split("/");
    try {
      if (call.matches("PUT /\\w+/\\w+/\\d{1,4}")) {
        int seat = Integer.parseInt(parts[3]);
        Show.Result result = office.buy(parts[1], parts[2], seat).toCompletableFuture().join();
        switch (result) {
          case CONFIRMED -> respond(request, 200, "yours");
          case SEAT_TAKEN -> respond(request, 409, "taken");
        }
      } else if (call.matches("POST /\\w+/\\w+/\\d{1,4}")) {
        int seat = Integer.parseInt(parts[3]);
        Show.Result result = office.reserve(parts[1], parts[2], seat).toCompletableFuture().join();
        switch (result) {
          case CONFIRMED -> respond(request, 200, "reserved");
          case SEAT_TAKEN -> respond(request, 409, "taken");
        }
      } else if (call.matches("GET /\\w+")) {
        respond(request, 200, office.tickets(parts[1]).toCompletableFuture().join().toString());
      } else {
        respond(request, 404, "use PUT or POST /CUSTOMER/SHOW/SEAT, or GET /CUSTOMER");
      }
    } catch (CompletionException e) {
      respond(request, 503, "repeat the request: " + e.getCause().getMessage());
    }
  }

  private static void respond(HttpExchange request, int status, String text) throws IOException {
    try (request) {
      byte[] body = (text + "\n").getBytes(UTF_8);
      request.sendResponseHeaders(status, body.length);
      request.getResponseBody().write(body);
    }
  }
}
