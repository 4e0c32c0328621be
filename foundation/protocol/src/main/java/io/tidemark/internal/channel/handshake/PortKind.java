package io.tidemark.internal.channel.handshake;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.util.Locale;

/**
 * The TCP ports that a node opens for Tidemark's own protocol, in addition to Akka's remoting port:
 * for records between nodes, for detecting a crashed process, and for clients outside of the
 * cluster. Each is configured below {@code tidemark.ports}.
 */
public enum PortKind {
  /** Carries records between nodes. */
  DATA,
  /** Other nodes keep an idle connection to this port, to notice a crash of the process at once. */
  LIVENESS,
  /** Serves Tidemark's clients outside of the cluster. */
  CLIENT;

  /**
   * Returns the configured port number, where 0 stands for any free port.
   *
   * @throws IllegalArgumentException if the setting is not a valid port number
   */
  public int configuredPort(Config config) {
    return new SettingsReader(config).getInt(settingPath(), 0, 65_535);
  }

  /** Returns the path of the setting for this port, such as {@code tidemark.ports.data}. */
  public String settingPath() {
    return "tidemark.ports." + this;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
