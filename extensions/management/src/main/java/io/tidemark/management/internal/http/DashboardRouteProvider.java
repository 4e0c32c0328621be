package io.tidemark.management.internal.http;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.Route;
import akka.management.javadsl.ManagementRouteProvider;
import akka.management.javadsl.ManagementRouteProviderSettings;
import com.typesafe.config.Config;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.management.internal.http.DashboardRoutes.Permissions;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.monitor.NodeReporter;
import java.util.regex.Pattern;

/**
 * Adds the dashboard to Akka Management's routes, and decides who may use it. Akka Management
 * creates this class by name from {@code akka.management.http.routes.tidemark}.
 *
 * <p>The management port is often open to the network for health checks, which must not expose the
 * application's data. If {@code tidemark.management.password} is set, every visitor must supply it.
 * Without a password but with {@code tidemark.management.principal}, visitors see the cluster's
 * status, but cannot read records or change anything. With neither, the dashboard is served only on
 * a loopback address, and only if the node uses neither TLS nor {@code tidemark.security.secret}.
 */
public final class DashboardRouteProvider implements ManagementRouteProvider {
  private static final String PRINCIPAL_SETTING = "tidemark.management.principal";
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

  private final ActorSystem<?> system;

  /** Starts to watch the cluster. Create one on each node, so that each reports its state. */
  public DashboardRouteProvider(ActorSystem<?> system) {
    this.system = system;
    ClusterMonitor.get(system);
  }

  /** The constructor that Akka Management calls by reflection. */
  public DashboardRouteProvider(ExtendedActorSystem system) {
    this(Adapter.toTyped(system));
  }

  /**
   * Returns the dashboard's routes for one user, without any authentication of their own.
   *
   * @param principal the user whom the application has authenticated; the cluster's ACLs apply
   * @param readOnly whether to reject all changes, even those that the ACLs allow
   */
  public Route routes(String principal, boolean readOnly) {
    return routes(principal, readOnly ? Permissions.READ : Permissions.CHANGE).withoutLogin();
  }

  private DashboardRoutes routes(String principal, Permissions permissions) {
    return new DashboardRoutes(
        system, new Caller(Caller.Kind.CLIENT, principal, "the dashboard"), permissions);
  }

  /**
   * Returns the routes for the management port. They check the password themselves, because Akka
   * Management's authentication can admit a request that has no password.
   *
   * @throws IllegalArgumentException if {@code tidemark.management.password} is too short
   */
  @Override
  public Route routes(ManagementRouteProviderSettings settings) {
    NodeReporter.get(system)
        .setDashboardUrl(settings.selfBaseUri().addPathSegment("tidemark") + "/");
    return LimitedPortGuard.guard(
        "tidemark", routes(system.settings().config(), settings.readOnly()));
  }

  /**
   * Returns the routes for the management port, protected according to the configuration as the
   * class comment describes.
   */
  public Route routes(Config config, boolean readOnly) {
    String configuredPrincipal = config.getString(PRINCIPAL_SETTING);
    String principal = configuredPrincipal.isEmpty() ? "ANONYMOUS" : configuredPrincipal;
    Permissions permissions = readOnly ? Permissions.READ : Permissions.CHANGE;
    DashboardLogin login = new DashboardLogin(new SettingsReader(config));
    if (login.isEnabled()) {
      return routes(principal, permissions).withLogin(login);
    }
    String bindHostname = config.getString("akka.management.http.bind-hostname");
    boolean isLocal =
        isLoopback(
            bindHostname.isEmpty()
                ? config.getString("akka.management.http.hostname")
                : bindHostname);
    boolean isSecured =
        !config.getString("tidemark.security.secret").isEmpty()
            || config.getString("akka.remote.artery.transport").equals("tls-tcp");
    Route rejection =
        DashboardRoutes.rejectAll(
            "Without a login, the dashboard is only served on a loopback address, and without TLS"
                + " or a secret. To serve it here, set "
                + DashboardLogin.PASSWORD_SETTING);
    if (configuredPrincipal.isEmpty() && (!isLocal || isSecured)) {
      return rejection;
    }
    Route routes =
        routes(principal, configuredPrincipal.isEmpty() ? permissions : Permissions.OVERVIEW)
            .withoutLogin();
    if (!isLocal) {
      return new AllowedHosts(config).guard(() -> routes, DashboardRoutes::rejectAll);
    }
    // On a loopback address, visitors may have all permissions, so the check against DNS rebinding
    // is stricter, and also rejects the node's other names and addresses.
    return Directives.extractHost(host -> isLoopback(host) ? routes : rejection);
  }

  private static boolean isLoopback(String host) {
    return LOOPBACK.matcher(host).matches();
  }
}
