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
  void a_record_needs_the_highest_level_of_all_that_it_contains() {
    assertEquals(1, RequiredFeatureLevel.of(new Grown(List.of(Color.RED), 0, 0)));
    assertEquals(2, RequiredFeatureLevel.of(new Grown(List.of(Color.RED, new Added()), 0, 0)));
    assertEquals(3, RequiredFeatureLevel.of(new Grown(Map.of(new Added(), Color.BLUE), 0, 0)));
  }

  @Test
  void a_new_field_needs_its_level_only_if_it_has_a_value_that_older_builds_must_not_drop() {
    assertEquals(4, RequiredFeatureLevel.of(new Grown(null, 7, 0)));
    assertEquals(1, RequiredFeatureLevel.of(new Grown(null, 0, 7)));
  }
}
