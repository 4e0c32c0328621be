package io.tidemark.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** The version of this build. Maven writes it into a resource, from {@code .mvn/maven.config}. */
public final class BuildVersion {
  /** For example {@code 1.2.3}; {@code unknown} if a repackaged jar has lost the resource. */
  public static final String TEXT = read();

  private BuildVersion() {}

  private static String read() {
    try (InputStream resource = BuildVersion.class.getResourceAsStream("version.txt")) {
      return resource == null ? "unknown" : new String(resource.readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
