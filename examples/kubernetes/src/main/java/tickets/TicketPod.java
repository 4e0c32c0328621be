package tickets;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.management.TidemarkManagement;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.Security;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Runs the tutorial's ticket service in a Kubernetes pod. Unlike the tutorial's main class, it
 * answers probes, finishes its requests before it shuts down, and exits if it cannot start.
 */
public final class TicketPod {
  private static final int HTTP_THREADS = 64;

  public static void main(String[] args) {
    // A restarted pod has a new IP address, but the JVM would keep the old one for 30 s, and "no
    // such name" for 10 s. It reads these properties at its first lookup, so they come first.
    Security.setProperty("networkaddress.cache.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    try {
      start(ConfigFactory.load());
    } catch (Throwable failure) {
      // Akka's threads would otherwise keep a half-started JVM alive.
      LoggerFactory.getLogger(TicketPod.class).error("The ticket service cannot start", failure);
      System.exit(1);
    }
  }

  static void start(Config config) throws IOException {
    Tidemark.checkSettings(config);
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "tickets", config);
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    node.whenFailed().thenRun(system::terminate);

    BoxOffice office = new BoxOffice(system);
    serveUsers(system, office, config.getInt("tickets.port"));

    TidemarkManagement.start(system).toCompletableFuture().join();

    // This comes last, so that the pod is never ready before it can serve its users.
    node.markApplicationStarted();
  }

  private static void serveUsers(ActorSystem<?> system, BoxOffice office, int port)
      throws IOException {
    ExecutorService workers = Executors.newFixedThreadPool(HTTP_THREADS);
    HttpServer http = HttpServer.create(new InetSocketAddress(port), 0);
    http.createContext("/", request -> TicketService.handle(office, request));
    http.setExecutor(workers);
    http.start();

    // In this phase, the state machines and entities that the requests need are still running.
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseServiceRequestsDone(),
            "finish-http-requests",
            () -> finishRequests(http, workers));
  }

  /**
   * Stops accepting HTTP requests, and closes the server when the running requests have finished,
   * or after a minute.
   */
  private static CompletionStage<Done> finishRequests(HttpServer http, ExecutorService workers) {
    workers.shutdown();
    CompletableFuture<Done> closed = new CompletableFuture<>();
    Runnable closeWhenIdle =
        () -> {
          try {
            workers.awaitTermination(1, TimeUnit.MINUTES);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          http.stop(0);
          closed.complete(Done.done());
        };
    new Thread(closeWhenIdle, "finish-http-requests").start();
    return closed;
  }
}
