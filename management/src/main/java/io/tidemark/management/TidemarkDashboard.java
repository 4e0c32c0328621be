package io.tidemark.management;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Route;
import akka.management.javadsl.ManagementRouteProvider;
import akka.management.javadsl.ManagementRouteProviderSettings;
import com.typesafe.config.Config;
import io.tidemark.management.http.DashboardRoutes;
import io.tidemark.management.watch.ClusterWatch;
import io.tidemark.security.Caller;
import java.util.regex.Pattern;

/**
 * The dashboard and its JSON API, below the path {@code /tidemark/}. Akka Management serves them
 * without any code, because {@code reference.conf} of this module registers this class. Use {@link
 * #routes(String, boolean)} to serve them behind your application's own login.
 */
public final class TidemarkDashboard implements ManagementRouteProvider {
  private static final String PRINCIPAL = "tidemark.management.principal";
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

  private final ActorSystem<?> system;

  /** Starts to watch the cluster. Create one on each node, so that each reports its state. */
  public TidemarkDashboard(ActorSystem<?> system) {
    this.system = system;
    ClusterWatch.get(system);
  }

  /** For Akka Management. */
  public TidemarkDashboard(ExtendedActorSystem system) {
    this(Adapter.toTyped(system));
  }

  /**
   * @param principal the user whom your application has authenticated; the cluster's ACLs apply
   * @param readOnly whether to refuse all changes, whatever the ACLs allow
   */
  public Route routes(String principal, boolean readOnly) {
    return new DashboardRoutes(
            system, new Caller(Caller.Kind.CLIENT, principal, "the dashboard"), readOnly)
        .all();
  }

  /**
   * The management port is often open to the network for health checks. That alone must not reveal
   * records, so the operator has to name a principal for its visitors.
   */
  @Override
  public Route routes(ManagementRouteProviderSettings settings) {
    Config config = system.settings().config();
    String principal = config.getString(PRINCIPAL);
    Route routes = routes(principal.isEmpty() ? "ANONYMOUS" : principal, settings.readOnly());
    if (!principal.isEmpty()) {
      return routes;
    }
    String bound = config.getString("akka.management.http.bind-hostname");
    boolean isLocal =
        isLoopback(bound.isEmpty() ? config.getString("akka.management.http.hostname") : bound);
    boolean needsLogin =
        !config.getString("tidemark.security.secret").isEmpty()
            || config.getString("akka.remote.artery.transport").equals("tls-tcp");
    Route refusal =
        DashboardRoutes.refuseAll(
            "The dashboard is only served on a loopback address, and without TLS or a secret."
                + " To serve it here, set "
                + PRINCIPAL
                + ": everybody who reaches this port gets the rights of that user");
    // A foreign web site can point its own name at the loopback address.
    return Directives.extractHost(
        host -> isLocal && !needsLogin && isLoopback(host) ? routes : refusal);
  }

  private static boolean isLoopback(String host) {
    return LOOPBACK.matcher(host).matches();
  }
}
