package io.tidemark.internal.version;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A version of Tidemark, and the feature levels at which it runs. The same numbers are the versions
 * of the protocol that it speaks on a connection.
 */
public record BuildVersion(String version, int minLevel, int maxLevel) {
  /** Of a node whose registration names no version. */
  public static final BuildVersion UNKNOWN = new BuildVersion("", 0, 0);

  /** The one that runs. */
  public static final BuildVersion CURRENT =
      new BuildVersion(ownVersion(), FeatureLevel.MIN, FeatureLevel.MAX);

  /** Not from the manifest, which is the application's in a single jar. */
  private static String ownVersion() {
    try (InputStream in = BuildVersion.class.getResourceAsStream("version.txt")) {
      return in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8).trim();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the version of Tidemark", e);
    }
  }

  public boolean supports(int level) {
    return minLevel <= level && level <= maxLevel;
  }

  /**
   * Says why this build cannot run at a level, and which versions can. Empty if it can.
   *
   * @param owner what has the level, as in "the cluster"
   */
  public Optional<String> misfit(String owner, FeatureLevel level) {
    if (level.number() == 0 || supports(level.number())) {
      return Optional.empty();
    }
    return Optional.of(
        "%s supports %s, but %s is at feature level %s. Run Tidemark %s, or a later version that supports level %4$s%6$s"
            .formatted(
                this,
                levels(),
                owner,
                level.number(),
                level.since(),
                level.number() < minLevel
                    ? ". Then raise the level to %s before you upgrade".formatted(minLevel)
                    : ""));
  }

  /** As in "levels 1 to 2". */
  public String levels() {
    return minLevel == maxLevel
        ? "only level " + minLevel
        : "levels %s to %s".formatted(minLevel, maxLevel);
  }

  @Override
  public String toString() {
    return version.isEmpty() ? "Tidemark of an unknown version" : "Tidemark " + version;
  }
}
