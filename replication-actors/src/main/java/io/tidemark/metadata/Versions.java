package io.tidemark.metadata;

import io.tidemark.version.Build;
import io.tidemark.version.FeatureLevel;
import io.tidemark.version.NeededLevel;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The cluster's feature level, and what its nodes run (KIP-778).
 *
 * <p>Invariant: the level never falls, and each build here supports it.
 *
 * @param builds of the registered brokers, by ID
 */
public record Versions(FeatureLevel level, PMap<Integer, Build> builds) {
  static final Versions NONE = new Versions(FeatureLevel.NONE, TreePMap.empty());

  /** Returns whether the formats of this level may be used. */
  public boolean allows(int neededLevel) {
    return neededLevel <= Math.max(1, level.number());
  }

  /** Returns whether all parts of these records or of this message may be used. */
  public boolean allowsAllOf(Object value) {
    // The first check saves a walk through the records of a large fail-over.
    return allows(Build.CURRENT.maxLevel()) || allows(NeededLevel.of(value));
  }

  /** The highest level that all registered brokers support; 0 for none. */
  public int commonLevel() {
    int highest = builds.values().stream().mapToInt(Build::maxLevel).min().orElse(0);
    return builds.values().stream().allMatch(it -> it.supports(highest)) ? highest : 0;
  }

  /** The highest level that any registered broker supports. */
  public int highestLevel() {
    return builds.values().stream().mapToInt(Build::maxLevel).max().orElse(0);
  }

  /** The build of a registered broker. */
  public Build of(int brokerId) {
    return builds.getOrDefault(brokerId, Build.UNKNOWN);
  }

  Versions with(int brokerId, Build build) {
    return new Versions(level, builds.plus(brokerId, build));
  }

  Versions without(int brokerId) {
    return new Versions(level, builds.minus(brokerId));
  }

  Versions with(FeatureLevel raised) {
    return new Versions(raised, builds);
  }
}
