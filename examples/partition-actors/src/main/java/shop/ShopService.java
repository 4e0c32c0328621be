package shop;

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

/** One node: POST /CUSTOMER/CENTS places an order, and GET /CUSTOMER returns the total. */
public final class ShopService {
  public static void main(String[] args) throws IOException {
    Config config = ConfigFactory.load();
    Tidemark.checkSettings(config); // Throws if a setting is invalid.

    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
    try {
      Tidemark node = Tidemark.get(system);
      node.joinCluster(system::terminate);
      node.whenFailed().thenRun(system::terminate); // For example, with another cluster's data.
      node.whenReady().toCompletableFuture().join();
      Shop shop = new Shop(system, Topics.create(node.client()));

      serve(shop, config.getInt("shop.port"));
    } catch (IOException | RuntimeException e) {
      system.terminate(); // Its threads would keep the process alive.
      throw e;
    }
  }

  private static void serve(Shop shop, int port) throws IOException {
    HttpServer http = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    http.createContext("/", request -> handle(shop, request));
    http.setExecutor(Executors.newFixedThreadPool(64));
    http.start();
    System.out.println("The shop is open on port " + port);
  }

  private static void handle(Shop shop, HttpExchange request) throws IOException {
    String path = request.getRequestURI().getPath();
    String call = request.getRequestMethod() + " " + path;
    String[] parts = path.split("/");
    try {
      if (call.matches("POST /\\w+/\\d{1,9}")) {
        shop.placeOrder(parts[1], Long.parseLong(parts[2])).toCompletableFuture().join();
        respond(request, 200, "placed");
      } else if (call.matches("GET /\\w+")) {
        respond(request, 200, shop.total(parts[1]).toCompletableFuture().join().toString());
      } else {
        respond(request, 404, "use POST /CUSTOMER/CENTS or GET /CUSTOMER");
      }
    } catch (CompletionException e) {
      respond(request, 503, e.getCause().getMessage());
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
