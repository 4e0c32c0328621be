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
    assertEquals(1, RequiredFeatureLevel.of(withoutNewFields(List.of(Color.RED))));
    assertEquals(2, RequiredFeatureLevel.of(withoutNewFields(List.of(Color.RED, new Added()))));
    assertEquals(3, RequiredFeatureLevel.of(withoutNewFields(Map.of(new Added(), Color.BLUE))));
  }

  @Test
  void a_new_field_requires_its_feature_level_only_if_it_is_set_and_not_ignorable() {
    assertEquals(
        4, RequiredFeatureLevel.of(new Grown(/* content= */ null, /* limit= */ 7, /* hint= */ 0)));
    assertEquals(
        1, RequiredFeatureLevel.of(new Grown(/* content= */ null, /* limit= */ 0, /* hint= */ 7)));
  }

  private static Grown withoutNewFields(Object content) {
    return new Grown(content, /* limit= */ 0, /* hint= */ 0);
  }
}
