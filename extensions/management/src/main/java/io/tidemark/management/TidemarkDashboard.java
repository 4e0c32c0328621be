package io.tidemark.management;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.http.javadsl.server.Route;
import io.tidemark.management.internal.http.DashboardRouteProvider;

/**
 * Provides the dashboard and its JSON API as Akka HTTP routes under {@code /tidemark/}, so that you
 * can serve them behind your application's own login. You do not need this class for the management
 * port, where Akka Management serves the dashboard automatically.
 *
 * <pre>{@code
 * TidemarkDashboard dashboard = new TidemarkDashboard(system);
 * Route route = authenticateBasic("admin", authenticator, user -> dashboard.routes(user, true));
 * }</pre>
 */
@ApiMayChange
public final class TidemarkDashboard {
  private final DashboardRouteProvider provider;

  /**
   * Starts monitoring the cluster until the actor system terminates. Create an instance on every
   * node, so that each node reports its state.
   */
  public TidemarkDashboard(ClassicActorSystemProvider system) {
    this.provider = new DashboardRouteProvider(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Returns the routes for one user. They perform no authentication of their own.
   *
   * @param principal the user whom your application has authenticated, and to whom the cluster's
   *     ACLs apply
   * @param readOnly true to reject all changes, even those that the ACLs allow
   */
  public Route routes(String principal, boolean readOnly) {
    return provider.routes(principal, readOnly);
  }
}
