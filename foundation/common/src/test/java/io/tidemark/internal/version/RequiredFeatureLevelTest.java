package io.tidemark.internal.version;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RequiredFeatureLevelTest {
  private enum Color {
    RED,
    @SinceFeatureLevel(3)
    BLUE
  }

  @SinceFeatureLevel(2)
  private record Added() {}

  private record Grown(
      Object content,
      @SinceFeatureLevel(4) long limit,
      @SinceFeatureLevel(value = 5, ignorable = true) long hint) {}

  @Test
  void a_record_requires_the_highest_feature_level_of_its_nested_values() {
    assertEquals(1, RequiredFeatureLevel.of(new Grown(List.of(Color.RED), 0, 0)));
    assertEquals(2, RequiredFeatureLevel.of(new Grown(List.of(Color.RED, new Added()), 0, 0)));
    assertEquals(3, RequiredFeatureLevel.of(new Grown(Map.of(new Added(), Color.BLUE), 0, 0)));
  }

  @Test
  void a_new_field_requires_its_feature_level_only_if_it_is_set_and_not_ignorable() {
    assertEquals(4, RequiredFeatureLevel.of(new Grown(null, 7, 0)));
    assertEquals(1, RequiredFeatureLevel.of(new Grown(null, 0, 7)));
  }
}
