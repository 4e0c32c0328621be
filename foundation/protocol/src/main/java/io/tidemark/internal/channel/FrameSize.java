package io.tidemark.internal.channel;

import com.typesafe.config.Config;
import io.tidemark.internal.channel.socket.SendLimits;
import io.tidemark.internal.settings.SettingsReader;

/**
 * Reads {@code tidemark.max-frame-size}, the size of the largest message between nodes, which
 * limits the size of a record batch.
 */
public final class FrameSize {
  public static final String SETTING = "tidemark.max-frame-size";

  /** Enough for a batch of 1 MiB. */
  public static final int DEFAULT_BYTES = 1088 << 10;

  /** The smallest size. Every message whose size depends on the load can be limited to it. */
  public static final int MIN_BYTES = 256 << 10;

  /** The size that the client port accepts in any case, such as for the description of a topic. */
  private static final int MIN_ACCEPTED_BYTES = 2 << 20;

  private static final String ARTERY_SETTING = "akka.remote.artery.advanced.maximum-frame-size";

  private FrameSize() {}

  /**
   * Returns the frame size in bytes.
   *
   * @throws IllegalArgumentException if the setting is invalid
   */
  public static int maxBytes(Config config) {
    SettingsReader reader = new SettingsReader(config);
    if (reader.getString(SETTING).equals("auto")) {
      // A cluster that has raised Artery's size may have stored batches of that size.
      return Math.clamp(
          config.getBytes(ARTERY_SETTING), DEFAULT_BYTES, SendLimits.MAX_BYTES_OF_LARGE_FRAMES);
    }
    return (int) reader.getBytes(SETTING, MIN_BYTES, SendLimits.MAX_BYTES_OF_LARGE_FRAMES);
  }

  /** Returns the size of the largest frame that the client port accepts. */
  public static int acceptedBytes(Config config) {
    return Math.max(maxBytes(config), MIN_ACCEPTED_BYTES);
  }
}
