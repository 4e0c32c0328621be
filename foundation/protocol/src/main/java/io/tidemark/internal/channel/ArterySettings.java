package io.tidemark.internal.channel;

import com.typesafe.config.Config;
import io.tidemark.internal.security.SecuritySettings;
import io.tidemark.internal.settings.SettingsReader;
import java.util.stream.Stream;

/**
 * Reads and validates the settings of Akka's remoting (Artery) on which Tidemark's own TCP
 * connections depend. For example, Artery's frame size also limits messages on those connections,
 * because a message may have to fall back to Artery.
 */
public final class ArterySettings {
  static final String ARTERY_PORT = "tidemark.ports.artery";
  private static final String BIND_HOST = "akka.remote.artery.bind.hostname";
  private static final String MAX_FRAME_SIZE = "akka.remote.artery.advanced.maximum-frame-size";
  private static final String LARGE_DESTINATIONS = "akka.remote.artery.large-message-destinations";
  private static final String COMPRESSION = "akka.remote.artery.advanced.compression";

  /**
   * The frame size that Tidemark's own connections accept even if Artery's is smaller, so that a
   * client without settings of its own can send large batches.
   */
  private static final int DEFAULT_FRAME_BYTES = 2 << 20;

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

  /** Returns whether the application has enabled Artery's stream for large messages. */
  public static boolean hasLargeStream(Config config) {
    return !config.getStringList(LARGE_DESTINATIONS).isEmpty();
  }

  /**
   * Rejects header compression in combination with the stream for large messages. If that stream
   * stops while a peer is down, Artery keeps using the compression table of the peer's dead
   * process, and the restarted peer loses all ordinary messages from this actor system.
   *
   * @throws IllegalArgumentException if both are enabled. The message says what to configure
   */
  public static void checkHeaderCompression(Config config) {
    boolean compresses =
        Stream.of(".actor-refs.max", ".manifests.max")
            .anyMatch(table -> !config.getString(COMPRESSION + table).matches("(?i)off|0"));
    if (compresses && hasLargeStream(config)) {
      throw new IllegalArgumentException(
          "%s is %s while header compression is enabled. Because of a bug in Artery, a restarted node could then lose all messages from this actor system. Remove the destinations, or add this line on all members of the cluster, including those without such destinations: %s { actor-refs.max = off, manifests.max = off }"
              .formatted(
                  LARGE_DESTINATIONS, config.getStringList(LARGE_DESTINATIONS), COMPRESSION));
    }
  }

  /**
   * Returns the maximum size of a message that may fall back to Artery's ordinary stream. Artery
   * drops larger messages without an error for the sender.
   */
  public static int maxFrameBytes(Config config) {
    return (int) Math.min(Integer.MAX_VALUE, config.getBytes(MAX_FRAME_SIZE));
  }

  /** Returns the size of the largest frame that Tidemark's own connections accept. */
  public static int acceptedFrameBytes(Config config) {
    return Math.max(maxFrameBytes(config), DEFAULT_FRAME_BYTES);
  }
}
