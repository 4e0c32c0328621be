package io.tidemark.internal.cli.client;

import static io.tidemark.internal.cli.client.ClusterConnection.LOGIN_VARIABLE;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that say where a cluster's client ports are, and how to authenticate there. No option
 * takes a secret, because other users of the host can see a command's arguments.
 */
public final class ConnectionOptions {
  @Option(
      names = "--bootstrap",
      required = true,
      defaultValue = "${env:TIDEMARK_BOOTSTRAP}",
      split = ",",
      paramLabel = "HOST:PORT",
      description =
          "The client port of one or more nodes (default: the variable TIDEMARK_BOOTSTRAP). If the"
              + " nodes use a shared secret, put NAME:SECRET into the variable TIDEMARK_LOGIN.")
  private List<String> bootstrap;

  @Option(
      names = "--tls",
      defaultValue = "${env:TIDEMARK_TLS}",
      paramLabel = "DIR",
      description =
          "Uses TLS, with tls.key, tls.crt and ca.crt in this directory (default: the variable"
              + " TIDEMARK_TLS).")
  private @Nullable Path tlsDirectory;

  @Option(names = "--config", paramLabel = "FILE", description = "Client settings, in HOCON.")
  private @Nullable Path configFile;

  /** Connects to the cluster, or fails at once if none of the addresses accepts this client. */
  public ClusterConnection connect() throws IOException {
    return ClusterConnection.open(
        bootstrap.stream().map(String::strip).toList(), credentials().withFallback(fileSettings()));
  }

  private Config credentials() throws IOException {
    Map<String, String> settings = new HashMap<>();
    String login = System.getenv(LOGIN_VARIABLE);
    if (login != null && !login.isEmpty()) {
      settings.put("tidemark.security.login", login);
    }
    if (tlsDirectory == null) {
      return ConfigFactory.parseMap(settings, LOGIN_VARIABLE);
    }
    for (String file : List.of("tls.key", "tls.crt", "ca.crt")) {
      if (!Files.isReadable(tlsDirectory.resolve(file))) {
        throw new IOException("--tls %s: it has no readable %s".formatted(tlsDirectory, file));
      }
    }
    settings.put(
        "akka.remote.artery.ssl.rotating-keys-engine.secret-mount-point", tlsDirectory.toString());
    return ConfigFactory.parseMap(settings, "--tls")
        .withFallback(ConfigFactory.parseResources("tidemark-client-tls.conf"));
  }

  private Config fileSettings() {
    var strict = ConfigParseOptions.defaults().setAllowMissing(false).setSyntax(ConfigSyntax.CONF);
    return configFile == null
        ? ConfigFactory.empty()
        : ConfigFactory.parseFile(configFile.toFile(), strict);
  }
}
