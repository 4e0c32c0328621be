package io.tidemark.internal.channel;

import com.typesafe.config.Config;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;

/** Reads and validates the settings of the proxy in front of Akka's remoting (Artery). */
final class ArterySettings {
  static final String ARTERY_PORT = "tidemark.ports.artery";
  private static final String BIND_HOST = "akka.remote.artery.bind.hostname";

  private ArterySettings() {}

  /**
   * Returns the port of the proxy that limits connections to Artery, or 0 if the proxy is disabled.
   *
   * @throws IllegalArgumentException if the port is invalid, or Artery's settings do not allow a
   *     proxy
   */
  static int proxyPort(Config config) {
    SettingsReader reader = new SettingsReader(config);
    String value = reader.getString(ARTERY_PORT);
    if (value.equals("off")) {
      return 0;
    }
    if (!SecuritySettings.from(config).tls()) {
      reader.fail(ARTERY_PORT, value, "off, because Artery does not use TLS");
    }
    if (!reader.getString(BIND_HOST).equals("127.0.0.1")) {
      reader.fail(
          BIND_HOST,
          reader.getString(BIND_HOST),
          "127.0.0.1 behind the proxy; set tidemark.ports.bind-hostname instead");
    }
    return reader.getInt(
        value.equals("canonical") ? "akka.remote.artery.canonical.port" : ARTERY_PORT, 1, 65_535);
  }
}
