package io.tidemark.management;

import akka.actor.typed.ActorSystem;
import akka.event.NoLogging;
import akka.http.javadsl.Http;
import akka.management.javadsl.AkkaManagement;
import com.typesafe.config.Config;
import io.tidemark.internal.channel.LimitingProxies;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletionStage;

/**
 * Serves the routes of Akka Management over plain HTTP, with Tidemark's limits for connections. So
 * idle strangers cannot lock out health checks.
 */
public final class TidemarkManagement {
  private static final String HTTP = "akka.management.http.";

  private TidemarkManagement() {}

  /**
   * Call it instead of {@code AkkaManagement.start()}. It uses the same settings for host and port.
   * The port closes with the actor system.
   *
   * @return the port's number; fails with an {@link IllegalStateException} when the port is in use
   */
  public static CompletionStage<Integer> start(ActorSystem<?> system) {
    Config config = system.settings().config();
    String host = bound(config, "hostname");
    InetSocketAddress address =
        new InetSocketAddress(
            host.isEmpty() || host.startsWith("<")
                ? system.address().getHost().orElseThrow()
                : host,
            Integer.parseInt(bound(config, "port")));
    return Http.get(system)
        .newServerAt("127.0.0.1", 0)
        // Strangers must not fill the log.
        .logTo(NoLogging.getInstance())
        .bind(AkkaManagement.get(system.classicSystem()).getRoutes())
        .thenApply(
            server ->
                LimitingProxies.forHttp(system, address, HTTP + "port", server.localAddress()));
  }

  private static String bound(Config config, String setting) {
    String bind = config.getString(HTTP + "bind-" + setting);
    return bind.isEmpty() ? config.getString(HTTP + setting) : bind;
  }
}
