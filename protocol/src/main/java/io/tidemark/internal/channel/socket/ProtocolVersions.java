package io.tidemark.internal.channel.socket;

import io.tidemark.internal.version.BuildVersion;

/**
 * The versions of the protocol that one side speaks. A version has the messages of that feature
 * level.
 */
public record ProtocolVersions(int lowest, int highest) {
  public static final ProtocolVersions CURRENT =
      new ProtocolVersions(BuildVersion.CURRENT.minLevel(), BuildVersion.CURRENT.maxLevel());

  /**
   * The highest version that both sides speak.
   *
   * @throws IllegalArgumentException when there is none
   */
  public int agreeWith(ProtocolVersions other) {
    int common = Math.min(highest, other.highest);
    if (common < Math.max(lowest, other.lowest)) {
      throw new IllegalArgumentException(
          "the other side speaks versions %s to %s of the protocol, and this side versions %s to %s; upgrade Tidemark on %s side"
              .formatted(
                  other.lowest,
                  other.highest,
                  lowest,
                  highest,
                  highest < other.highest ? "this" : "the other"));
    }
    return common;
  }
}
