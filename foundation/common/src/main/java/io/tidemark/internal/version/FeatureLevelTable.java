package io.tidemark.internal.version;

import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The {@link FeatureLevel}s that a build knows, and the level that each record or message needs.
 * Nodes always use {@link #CURRENT}. The controller and the broker take the table as a parameter,
 * so that tests and the simulator can run a rolling upgrade to a level that no release has yet.
 *
 * @param levels the levels indexed by their numbers, beginning with {@link FeatureLevel#NONE}
 * @param requiredLevel returns the lowest level at which a record, a message or a collection of
 *     them may be used
 */
public record FeatureLevelTable(List<FeatureLevel> levels, ToIntFunction<Object> requiredLevel) {
  /** The table of the running code. */
  public static final FeatureLevelTable CURRENT =
      new FeatureLevelTable(FeatureLevel.ALL, RequiredFeatureLevel::of);

  public int highestLevel() {
    return levels.size() - 1;
  }

  public int requiredLevelOf(Object value) {
    return requiredLevel.applyAsInt(value);
  }
}
