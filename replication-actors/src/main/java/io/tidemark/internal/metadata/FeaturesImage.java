package io.tidemark.internal.metadata;

import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.version.FeatureLevelTable;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The part of the cluster's metadata that makes rolling upgrades safe: the release that each broker
 * runs, and the cluster's feature level. Like Kafka's metadata version (KIP-778), the level
 * determines which record and message formats may be used.
 *
 * <p>Invariant: the level never decreases, and every registered broker supports it.
 *
 * @param builds each registered broker's release and supported feature levels, by broker ID
 */
public record FeaturesImage(FeatureLevel level, PMap<Integer, BuildVersion> builds) {
  static final FeaturesImage NONE = new FeaturesImage(FeatureLevel.NONE, TreePMap.empty());

  /**
   * Returns whether the formats of the given feature level may be used. Those of level 1 are
   * allowed even before the cluster has a level.
   */
  public boolean allows(int neededLevel) {
    return neededLevel <= Math.max(1, level.number());
  }

  /**
   * Returns whether the cluster's feature level permits everything in the given records or message.
   */
  public boolean allowsAllOf(Object value, FeatureLevelTable levels) {
    // At this release's highest level everything is allowed, which saves inspecting the many
    // records of a large failover.
    return allows(levels.highestLevel()) || allows(levels.requiredLevelOf(value));
  }

  /**
   * Returns the highest feature level that all registered brokers support, or 0 if there is none.
   */
  public int commonLevel() {
    int highest = builds.values().stream().mapToInt(BuildVersion::maxLevel).min().orElse(0);
    return builds.values().stream().allMatch(it -> it.supports(highest)) ? highest : 0;
  }

  /** Returns the highest feature level that at least one registered broker supports. */
  public int highestLevel() {
    return builds.values().stream().mapToInt(BuildVersion::maxLevel).max().orElse(0);
  }

  /**
   * Returns a broker's release and supported feature levels, or {@link BuildVersion#UNKNOWN} if it
   * is not registered.
   */
  public BuildVersion buildOf(int brokerId) {
    return builds.getOrDefault(brokerId, BuildVersion.UNKNOWN);
  }

  FeaturesImage with(int brokerId, BuildVersion build) {
    return new FeaturesImage(level, builds.plus(brokerId, build));
  }

  FeaturesImage without(int brokerId) {
    return new FeaturesImage(level, builds.minus(brokerId));
  }

  FeaturesImage with(FeatureLevel raised) {
    return new FeaturesImage(raised, builds);
  }
}
