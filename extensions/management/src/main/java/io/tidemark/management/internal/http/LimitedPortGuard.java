package io.tidemark.management.internal.http;

import akka.http.javadsl.model.AttributeKey;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Rejections;
import akka.http.javadsl.server.Route;
import java.util.function.Supplier;

/**
 * Serves Tidemark's routes only on the port of {@code TidemarkManagement.start}. Akka Management
 * offers every route on each port that it is started on, but one connection to a port without
 * Tidemark's limits can exhaust the heap. The dashboard and the metrics must not be the reason for
 * which an operator exposes such a port.
 *
 * <p>Invariant: only the server of the limited port marks a request. The mark is an attribute,
 * which a client cannot send.
 */
public final class LimitedPortGuard {
  private static final AttributeKey<Boolean> ARRIVED_ON_LIMITED_PORT =
      AttributeKey.create("tidemark-limited-port", Boolean.class);

  private LimitedPortGuard() {}

  /** Marks a request that has passed the limits of the management port. */
  public static HttpRequest mark(HttpRequest request) {
    return request.addAttribute(ARRIVED_ON_LIMITED_PORT, true);
  }

  /**
   * Returns the route for marked requests. Other requests below the path are rejected with advice,
   * and not completed, because the application may have its own route for that path.
   */
  public static Route guard(String pathSegment, Route route) {
    Supplier<Route> advice =
        () ->
            Directives.reject(
                Rejections.validationRejection(
                    ("This port does not serve /%s, because it has no limits on connections and"
                            + " requests. Call TidemarkManagement.start(system) instead of"
                            + " AkkaManagement.start()")
                        .formatted(pathSegment)));
    return Directives.optionalAttribute(
        ARRIVED_ON_LIMITED_PORT,
        mark -> mark.isPresent() ? route : Directives.pathPrefix(pathSegment, advice));
  }
}
