package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.version.FeatureLevelTable;
import io.tidemark.internal.version.RequiredFeatureLevel;
import java.util.Collection;
import java.util.List;

/**
 * The feature levels for tests of rolling upgrades. Besides what really needs level 2, they treat
 * settings that change at run time as if that level had introduced them.
 */
public final class TwoFeatureLevels {
  public static final FeatureLevelTable TABLE =
      new FeatureLevelTable(
          List.of(FeatureLevel.NONE, FeatureLevel.of(1), new FeatureLevel(2, "2.0")),
          TwoFeatureLevels::requiredLevelOf);

  private TwoFeatureLevels() {}

  private static int requiredLevelOf(Object value) {
    if (value instanceof Collection<?> values) {
      return values.stream().mapToInt(TwoFeatureLevels::requiredLevelOf).max().orElse(1);
    }
    boolean isNew =
        value instanceof ControllerRequest.AlterSettings
            || value instanceof MetadataRecord.SettingsChanged;
    return isNew ? 2 : RequiredFeatureLevel.of(value);
  }
}
