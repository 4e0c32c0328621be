package io.tidemark.management;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.event.NoLogging;
import akka.http.javadsl.Http;
import akka.http.javadsl.ServerBinding;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.model.headers.Connection;
import akka.management.javadsl.AkkaManagement;
import akka.stream.javadsl.Flow;
import com.typesafe.config.Config;
import io.tidemark.internal.channel.LimitingProxies;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.management.internal.http.LimitedPortGuard;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Opens Akka Management's HTTP port, which serves the health checks, the metrics and the dashboard,
 * with limits on connections and requests. Use it instead of {@code AkkaManagement.start()}, so
 * that strangers can neither exhaust the node's memory nor lock out health checks. The metrics and
 * the dashboard are served only on this port. A proxy in the same JVM enforces the limits: each
 * connection carries one request of at most 16 KiB, whose response must end within a minute. The
 * port does not use TLS.
 *
 * <pre>{@code
 * TidemarkManagement.start(system)
 *     .thenAccept(management -> log.info("Management port: {}", management.port()));
 * }</pre>
 *
 * <p>The health check {@code /ready} fails until the application has called {@code
 * Tidemark.markApplicationStarted}.
 */
@ApiMayChange
public final class TidemarkManagement {
  private static final String HTTP_SETTINGS_PREFIX = "akka.management.http.";

  private final LimitingProxies.HttpProxy proxy;
  private final CompletableFuture<Done> stopRequested = new CompletableFuture<>();
  private final CompletableFuture<Done> stopped;

  private TidemarkManagement(
      ActorSystem<?> system, InetSocketAddress address, ServerBinding server) {
    try {
      this.proxy =
          LimitingProxies.startHttpProxy(
              system,
              address,
              HTTP_SETTINGS_PREFIX + "port",
              server.localAddress(),
              probePaths(system.settings().config()));
    } catch (RuntimeException e) {
      server.unbind();
      throw e;
    }
    this.stopped =
        stopRequested
            .thenRunAsync(proxy::close, ApplicationDispatcher.pool(system))
            .thenCompose(closed -> server.unbind());
    ForeignStages.detach(system.getWhenTerminated()).thenRun(() -> stopped.complete(Done.done()));
  }

  /**
   * Opens the management port. Call it instead of {@code AkkaManagement.start()}; it reads the same
   * host and port settings. The port stays open until you call {@link #stop} or the actor system
   * terminates.
   *
   * @return a stage that completes when the port is open, or fails with an {@link
   *     IllegalStateException} if the port is in use
   */
  public static CompletionStage<TidemarkManagement> start(ClassicActorSystemProvider system) {
    ActorSystem<?> typedSystem = Adapter.toTyped(system.classicSystem());
    Config config = typedSystem.settings().config();
    String host = readBindSetting(config, "hostname");
    // Akka Management's default is the placeholder "<hostname>".
    boolean isHostUnset = host.isEmpty() || host.startsWith("<");
    InetSocketAddress address =
        new InetSocketAddress(
            isHostUnset ? typedSystem.address().getHost().orElseThrow() : host,
            Integer.parseInt(readBindSetting(config, "port")));
    return ForeignStages.detach(
            Http.get(system)
                .newServerAt("127.0.0.1", 0)
                // Disable logging, so that unauthenticated clients cannot flood the log.
                .logTo(NoLogging.getInstance())
                // Unlike bind, bindFlow never speaks HTTP/2, whatever the application has set.
                .bindFlow(oneRequestPerConnection(system)))
        .thenApply(server -> new TidemarkManagement(typedSystem, address, server));
  }

  /**
   * Returns the handler of a connection, which closes it after the first response. The proxy counts
   * connections, so a client must not get more work done by sending several requests at once.
   */
  private static Flow<HttpRequest, HttpResponse, NotUsed> oneRequestPerConnection(
      ClassicActorSystemProvider system) {
    var routes = AkkaManagement.get(system.classicSystem()).getRoutes().handler(system);
    CompletionStage<HttpResponse> rejection =
        CompletableFuture.completedFuture(
            HttpResponse.create().withStatus(StatusCodes.TOO_MANY_REQUESTS));
    return Flow.of(HttpRequest.class)
        .zipWithIndex()
        .mapAsync(
            1,
            it ->
                it.second() == 0
                    ? ForeignStages.detach(routes.apply(LimitedPortGuard.mark(it.first())))
                    : rejection)
        .map(response -> response.addHeader(Connection.create("close")));
  }

  /** Returns the paths at which Akka Management serves its health checks. */
  private static Set<String> probePaths(Config config) {
    String basePath = config.getString(HTTP_SETTINGS_PREFIX + "base-path");
    return Stream.of("liveness", "readiness", "startup")
        .map(check -> "akka.management.health-checks." + check + "-path")
        .filter(config::hasPath)
        .map(setting -> ("/" + basePath + "/" + config.getString(setting)).replaceAll("/+", "/"))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the number of the bound port, which is useful if the configured port is 0. */
  public int port() {
    return proxy.port();
  }

  /**
   * Closes the port and its connections without waiting for requests in progress. The node keeps
   * running. Calling this method again has no further effect.
   *
   * @return a stage that completes when the port is closed
   */
  public CompletionStage<Done> stop() {
    stopRequested.complete(Done.done());
    return stopped.copy();
  }

  /**
   * Returns one of Akka Management's {@code bind-} settings, such as {@code bind-port}. If that is
   * empty, it returns the setting without the prefix.
   */
  private static String readBindSetting(Config config, String setting) {
    String bindValue = config.getString(HTTP_SETTINGS_PREFIX + "bind-" + setting);
    return bindValue.isEmpty() ? config.getString(HTTP_SETTINGS_PREFIX + setting) : bindValue;
  }
}
