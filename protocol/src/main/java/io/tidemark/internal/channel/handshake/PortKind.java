package io.tidemark.internal.channel.handshake;

import com.typesafe.config.Config;
import io.tidemark.internal.settings.SettingsReader;
import java.util.Locale;

/** The ports that Tidemark opens beside the actor system's own. */
public enum PortKind {
  /** For records between nodes. */
  DATA,
  /** Other nodes keep an idle connection to this port, to notice a crash of the process at once. */
  LIVENESS,
  /** For Tidemark's clients outside of the cluster. */
  CLIENT;

  /**
   * The configured number; 0 for any free one.
   *
   * @throws IllegalArgumentException with the path, the value and the allowed values
   */
  public int number(Config config) {
    return new SettingsReader(config).number(setting(), 0, 65_535);
  }

  /** The path of its setting. */
  public String setting() {
    return "tidemark.ports." + this;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
