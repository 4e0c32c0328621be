package io.tidemark.internal.channel.socket;

import io.tidemark.internal.version.BuildVersion;

/**
 * The range of protocol versions that one side of a connection supports. The handshake picks the
 * highest common one, so that different releases can communicate during a rolling upgrade. Protocol
 * versions are numbered like feature levels. The feature level is the cluster-wide number that
 * determines which message and storage formats nodes may use.
 */
public record ProtocolVersions(int lowest, int highest) {
  public static final ProtocolVersions CURRENT =
      new ProtocolVersions(BuildVersion.CURRENT.minLevel(), BuildVersion.CURRENT.maxLevel());

  /**
   * Returns the highest protocol version that both sides support.
   *
   * @throws IllegalArgumentException when there is none
   */
  public int negotiate(ProtocolVersions other) {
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
