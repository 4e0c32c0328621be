package io.tidemark.management.internal;

import akka.actor.ExtendedActorSystem;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.PathMatchers;
import akka.http.javadsl.server.Route;
import akka.http.javadsl.server.directives.RouteAdapter;
import akka.http.scaladsl.server.RequestContext;
import akka.http.scaladsl.server.RouteResult;
import akka.management.HealthCheckRoutes;
import akka.management.HealthCheckSettings;
import akka.management.NamedHealthCheck;
import akka.management.scaladsl.ManagementRouteProvider;
import akka.management.scaladsl.ManagementRouteProviderSettings;
import io.tidemark.internal.text.EscapingLogger;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import scala.Function1;
import scala.concurrent.Future;

/**
 * Answers {@code /ready} and {@code /alive} with the reason when Tidemark's check fails, and logs
 * each reason once. Akka Management's own route would give only the name of a lambda, and log that
 * name for every probe.
 *
 * <p>While Tidemark's check passes, Akka Management's route answers as usual, so the application's
 * own checks still count. This class wraps that route instead of standing beside it, because Akka
 * Management tries its route providers in no defined order.
 */
public final class HealthRouteProvider implements ManagementRouteProvider {
  private static final Logger LOG = EscapingLogger.of(HealthRouteProvider.class);

  private final ExtendedActorSystem system;
  private final ManagementRouteProvider akkaChecks;

  /** The constructor that Akka Management calls by reflection. */
  public HealthRouteProvider(ExtendedActorSystem system) {
    this.system = system;
    this.akkaChecks = new HealthCheckRoutes(system);
  }

  @Override
  public Function1<RequestContext, Future<RouteResult>> routes(
      ManagementRouteProviderSettings settings) {
    HealthCheckSettings checks =
        HealthCheckSettings.create(
            system.settings().config().getConfig("akka.management.health-checks"));
    Route routes = RouteAdapter.asJava(akkaChecks.routes(settings));
    if (contains(checks.getReadinessChecks(), ReadinessCheck.class)) {
      routes =
          failureRoute(checks.readinessPath(), new ReadinessCheck(system)::failureReason)
              .orElse(routes);
    }
    if (contains(checks.getLivenessChecks(), LivenessCheck.class)) {
      routes =
          failureRoute(checks.livenessPath(), new LivenessCheck(system)::failureReason)
              .orElse(routes);
    }
    return routes.asScala();
  }

  private static boolean contains(List<NamedHealthCheck> checks, Class<?> check) {
    return checks.stream().anyMatch(it -> it.fullyQualifiedClassName().equals(check.getName()));
  }

  /**
   * Returns a route that responds with status 500 and the reason while the check fails. Otherwise
   * it rejects the request, which passes it on to Akka Management's route.
   */
  private static Route failureRoute(String path, Supplier<Optional<String>> check) {
    AtomicReference<Optional<String>> lastLoggedFailure = new AtomicReference<>(Optional.empty());
    Supplier<Route> route =
        () -> {
          Optional<String> failure = check.get();
          if (!lastLoggedFailure.getAndSet(failure).equals(failure)) {
            failure.ifPresentOrElse(
                reason -> LOG.info("/{} fails. {}", path, reason),
                () -> LOG.info("Tidemark's check for /{} passes now", path));
          }
          if (failure.isEmpty()) {
            return Directives.reject();
          }
          return Directives.complete(StatusCodes.INTERNAL_SERVER_ERROR, failure.get());
        };
    return Directives.path(PathMatchers.separateOnSlashes(path), () -> Directives.get(route));
  }
}
