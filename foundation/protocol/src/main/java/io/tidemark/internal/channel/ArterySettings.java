package io.tidemark.internal.channel;

import com.typesafe.config.Config;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;

/**
 * Reads and validates the settings of Akka's remoting (Artery) on which Tidemark's own TCP
 * connections depend. For example, Artery's frame size also limits messages on those connections,
 * because a message may have to fall back to Artery.
 */
final class ArterySettings {
  static final String ARTERY_PORT = "tidemark.ports.artery";
  private static final String BIND_HOST = "akka.remote.artery.bind.hostname";
  static final String FRAME = "akka.remote.artery.advanced.maximum-frame-size";
  private static final String LARGE_FRAME = "akka.remote.artery.advanced.maximum-large-frame-size";

  /** Akka's default for large frames, which a client without settings of its own assumes. */
  private static final int DEFAULT_FRAME_BYTES = 2 << 20;

  private ArterySettings() {}

  /**
   * The port of the proxy for Artery; 0 for none.
   *
   * @throws IllegalArgumentException with the path, the value and the allowed values
   */
  static int proxyPort(Config config) {
    SettingsReader read = new SettingsReader(config);
    String value = read.text(ARTERY_PORT);
    if (value.equals("off")) {
      return 0;
    }
    if (!SecuritySettings.from(config).tls()) {
      read.fail(ARTERY_PORT, value, "off, because Artery does not use TLS");
    }
    if (!read.text(BIND_HOST).equals("127.0.0.1")) {
      read.fail(
          BIND_HOST,
          read.text(BIND_HOST),
          "127.0.0.1 behind the proxy; set tidemark.ports.bind-hostname instead");
    }
    return read.number(
        value.equals("canonical") ? "akka.remote.artery.canonical.port" : ARTERY_PORT, 1, 65_535);
  }

  /**
   * The maximum message size is that of the actor system's transport, because all nodes share that
   * limit.
   */
  static int frameBytes(Config config) {
    return (int) Math.max(config.getBytes(FRAME), config.getBytes(LARGE_FRAME));
  }

  /** The largest frame that Tidemark's own connections accept. */
  static int acceptedFrameBytes(Config config) {
    return Math.max(frameBytes(config), DEFAULT_FRAME_BYTES);
  }
}
