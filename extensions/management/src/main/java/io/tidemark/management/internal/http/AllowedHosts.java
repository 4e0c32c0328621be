package io.tidemark.management.internal.http;

import akka.http.javadsl.model.Host;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Route;
import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Protects the routes that need no password against DNS rebinding, in which a malicious website
 * resolves its own name to a node's address, so that a visitor's browser lets it read the node's
 * responses. Such a request has the website's name in its {@code Host} header. A request is
 * therefore served only if that header has an IP address, or a name from the node's configuration.
 */
public final class AllowedHosts {
  private static final List<String> OWN_NAME_SETTINGS =
      List.of("akka.management.http.hostname", "akka.remote.artery.canonical.hostname");

  private final Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

  public AllowedHosts(Config config) {
    names.add("localhost");
    names.addAll(AccessSettings.allowedHosts(new SettingsReader(config)));
    OWN_NAME_SETTINGS.stream().filter(config::hasPath).map(config::getString).forEach(names::add);
  }

  /**
   * Returns a route that passes only requests for an allowed host to {@code inner}.
   *
   * @param rejection creates the route for other requests from the reason
   */
  public Route guard(Supplier<Route> inner, Function<String, Route> rejection) {
    return Directives.extractUri(
        uri -> {
          Host host = uri.getHost();
          if (host.isIPv4() || host.isIPv6() || names.contains(host.address())) {
            return inner.get();
          }
          return rejection.apply(
              "'%s' is not a known name of this node. Use the node's IP address, or add the name to %s"
                  .formatted(host.address(), AccessSettings.ALLOWED_HOSTS));
        });
  }
}
