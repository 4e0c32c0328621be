package io.tidemark.internal.channel.handshake;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.util.Locale;
import java.util.OptionalInt;

/**
 * The TCP ports that a node opens for Tidemark's own protocol, in addition to Akka's remoting port:
 * one for the other nodes, and one for clients outside of the cluster. Each is configured below
 * {@code tidemark.ports}.
 */
public enum PortKind {
  /** Carries all messages between nodes. */
  DATA,

  /** Serves Tidemark's clients outside of the cluster. */
  CLIENT;

  /**
   * Returns the configured port number, where 0 stands for any free port. It is empty if the port
   * for clients opens only on demand.
   *
   * @throws IllegalArgumentException if the setting is not a valid port number
   */
  public OptionalInt configuredPort(Config config) {
    SettingsReader settings = new SettingsReader(config);
    if (this != CLIENT) {
      return OptionalInt.of(settings.getInt(settingPath(), 0, 65_535));
    }
    String value = settings.getString(settingPath());
    if (value.equals("on-demand")) {
      return OptionalInt.empty();
    }
    return value.matches("[0-9]{1,5}") && Integer.parseInt(value) <= 65_535
        ? OptionalInt.of(Integer.parseInt(value))
        : settings.fail(settingPath(), value, "on-demand, or 0 to 65535");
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
