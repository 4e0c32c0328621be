package io.tidemark.internal.version;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A release of Tidemark and the range of {@link FeatureLevel}s, that is, versions of the disk and
 * network formats, that it supports. It is used to decide whether a node can join a cluster or open
 * a storage directory during an upgrade or rollback. The same numbers serve as the protocol
 * versions on a connection.
 */
public record BuildVersion(String version, int minLevel, int maxLevel) {
  /** Stands for the version of a node that is not registered. */
  public static final BuildVersion UNKNOWN =
      new BuildVersion(/* version= */ "", /* minLevel= */ 0, /* maxLevel= */ 0);

  /** The version of the running code. */
  public static final BuildVersion CURRENT =
      new BuildVersion(readOwnVersion(), FeatureLevel.MIN, FeatureLevel.MAX);

  /** Reads the version from a resource, because a fat jar's manifest has the application's. */
  private static String readOwnVersion() {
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
   * Explains why this release cannot run at a feature level, and which releases can. Returns
   * nothing if it supports the level.
   *
   * @param owner names the cluster or directory that is at this level, as in "the cluster"
   */
  public Optional<String> describeIncompatibility(String owner, FeatureLevel level) {
    if (level.number() == 0 || supports(level.number())) {
      return Optional.empty();
    }
    return Optional.of(
        "%s supports %s, but %s is at feature level %s. Run Tidemark %s, or a later version that supports level %4$s%6$s"
            .formatted(
                this,
                describeLevels(),
                owner,
                level.number(),
                level.since(),
                level.number() < minLevel
                    ? ". Then raise the level to %s before you upgrade".formatted(minLevel)
                    : ""));
  }

  /** Describes the supported levels for messages, as in "levels 1 to 2". */
  public String describeLevels() {
    return minLevel == maxLevel
        ? "only level " + minLevel
        : "levels %s to %s".formatted(minLevel, maxLevel);
  }

  @Override
  public String toString() {
    return version.isEmpty() ? "Tidemark of an unknown version" : "Tidemark " + version;
  }
}
