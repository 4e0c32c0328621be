package io.tidemark.management;

import akka.actor.ExtendedActorSystem;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpEntity;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Rejections;
import akka.http.javadsl.server.Route;
import akka.management.javadsl.ManagementRouteProvider;
import akka.management.javadsl.ManagementRouteProviderSettings;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.cluster.Tidemark;
import io.tidemark.management.internal.http.AllowedHosts;
import io.tidemark.management.internal.http.LimitedPortGuard;
import io.tidemark.management.internal.monitor.SingleFlight;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Serves the node's metrics to Prometheus at {@code /metrics} of the management port, if the
 * application has Micrometer's registry for Prometheus on its class path.
 *
 * <p>The route does not ask for the dashboard's password. Prometheus would otherwise have to store
 * a password that can read records and change the cluster, while the metrics contain only figures
 * and the names of topics and consumer groups. {@link AllowedHosts} keeps web pages from reading
 * those.
 */
final class MetricsRouteProvider implements ManagementRouteProvider {
  private static final String REGISTRY_CLASS =
      "io.micrometer.prometheusmetrics.PrometheusMeterRegistry";

  private final Supplier<Route> metricsRoute;

  /** The constructor that Akka Management calls by reflection. */
  MetricsRouteProvider(ExtendedActorSystem system) {
    if (system.dynamicAccess().classIsOnClasspath(REGISTRY_CLASS)) {
      this.metricsRoute = new ScrapeRoute(system);
    } else {
      this.metricsRoute = MetricsRouteProvider::rejectForMissingDependency;
    }
  }

  @Override
  public Route routes(ManagementRouteProviderSettings settings) {
    return LimitedPortGuard.guard(
        "metrics", Directives.path("metrics", () -> Directives.get(metricsRoute)));
  }

  /**
   * Returns a route that rejects the request with the name of the missing dependency. It does not
   * complete the request, because the application may have its own route for this path.
   */
  private static Route rejectForMissingDependency() {
    return Directives.reject(
        Rejections.validationRejection(
            "To serve metrics here, add the dependency"
                + " io.micrometer:micrometer-registry-prometheus, version 1.13 or later"));
  }

  /**
   * Responds with the current metrics. It is a separate class, so that the optional dependency is
   * loaded only if it is present.
   */
  private static final class ScrapeRoute implements Supplier<Route> {
    private final PrometheusMeterRegistry registry =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final AllowedHosts allowedHosts;

    /** Concurrent requests share one scrape, so that strangers can occupy only one thread. */
    private final SingleFlight<HttpEntity.Strict> scrapes;

    ScrapeRoute(ExtendedActorSystem system) {
      Executor blockingExecutor = system.dispatchers().lookup("tidemark.blocking-dispatcher");
      this.allowedHosts = new AllowedHosts(system.settings().config());
      this.scrapes =
          new SingleFlight<>(
              Duration.ZERO,
              () ->
                  CompletableFuture.supplyAsync(
                      () -> HttpEntities.create(registry.scrape()), blockingExecutor));
      new TidemarkMetrics(Tidemark.get(system)).bindTo(registry);
    }

    @Override
    public Route get() {
      return allowedHosts.guard(
          () -> Directives.onSuccess(scrapes.get(), text -> Directives.complete(text)),
          reason -> Directives.complete(StatusCodes.FORBIDDEN, reason));
    }
  }
}
