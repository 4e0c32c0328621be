package io.tidemark.internal.cli;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Adapter;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Route;
import akka.management.javadsl.ManagementRouteProvider;
import akka.management.javadsl.ManagementRouteProviderSettings;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.cluster.Tidemark;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.management.TidemarkMetrics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Starts the HTTP server of {@code tidemark node --http}. The server is Akka Management with
 * Tidemark's dashboard and health checks, and this class adds the route {@code /metrics} for
 * Prometheus.
 */
public final class NodeManagementServer implements ManagementRouteProvider {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Executor blocking;

  /** The constructor that Akka Management calls by reflection. */
  public NodeManagementServer(ExtendedActorSystem classic) {
    ActorSystem<Void> system = Adapter.toTyped(classic);
    blocking =
        system.dispatchers().lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
    new TidemarkMetrics(Tidemark.get(system)).bindTo(registry);
  }

  static Map<String, Object> settings(String host, int port, boolean allowsChanges) {
    return Map.of(
        "akka.management.http.hostname", host,
        "akka.management.http.port", port,
        "akka.management.http.route-providers-read-only", !allowsChanges,
        "akka.management.http.routes.tidemark-metrics", NodeManagementServer.class.getName());
  }

  static void open(ActorSystem<?> system) {
    int port = TidemarkManagement.start(system).toCompletableFuture().join().port();
    EscapingPrinter.out()
        .printf(
            "Dashboard: http://%s:%s/tidemark/%n", system.address().getHost().orElseThrow(), port);
  }

  @Override
  public Route routes(ManagementRouteProviderSettings settings) {
    return Directives.path(
        "metrics",
        () ->
            Directives.get(
                () ->
                    Directives.onSuccess(
                        CompletableFuture.supplyAsync(registry::scrape, blocking),
                        text -> Directives.complete(text))));
  }
}
