package io.tidemark.internal.version;

import java.util.List;

/**
 * The cluster-wide version of Tidemark's disk and network formats, like Kafka's {@code
 * metadata.version}. Nodes use only the formats of the cluster's level, even if their release knows
 * newer ones. Different releases can therefore run together during a rolling upgrade, and a
 * rollback stays possible until the level is raised. Each level includes the formats of the lower
 * ones.
 *
 * @param number the level, starting at 1; 0 for {@link #NONE}
 * @param since the first release that supports this level. It is stored with the number, so that an
 *     older release can tell the operator which release is needed
 */
public record FeatureLevel(int number, String since) {
  /**
   * The level of a new cluster, until its first nodes have registered. It has the formats of level
   * 1.
   */
  public static final FeatureLevel NONE = new FeatureLevel(0, "");

  /** The lowest level at which this build runs. */
  static final int MIN = 1;

  /** The highest level at which this build runs. */
  static final int MAX = 2;

  /** The levels of this build, indexed by their numbers. */
  static final List<FeatureLevel> ALL =
      List.of(
          NONE,
          // Everything without a @SinceFeatureLevel.
          new FeatureLevel(1, "0.1.0"),
          new FeatureLevel(2, "0.2.0"));

  /**
   * Returns the feature level with this number, which must not exceed the highest level of this
   * release.
   *
   * @param number at most the highest level of this build
   */
  public static FeatureLevel of(int number) {
    return ALL.get(number);
  }
}
