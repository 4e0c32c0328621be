package io.tidemark.machines.internal.codec.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Random;
import org.junit.jupiter.api.Test;

class ShortestDecimalTest {
  @Test
  void floating_point_formatting_does_not_depend_on_the_jdk_version() {
    assertEquals("2.0E23", ShortestDecimal.ofDouble(2e23));
    assertEquals("-0.0", ShortestDecimal.ofFloat(-0f));
  }

  @Test
  void the_fallback_algorithm_formats_floating_point_numbers_like_a_newer_jackson() {
    long seed = Long.getLong("tidemark.seed", System.nanoTime());
    System.out.println("-Dtidemark.seed=" + seed);
    Random random = new Random(seed);
    for (int i = -1_100; i < 1_100; i++) {
      compare(Math.scalb(1.0, i));
      compare(i * Double.MIN_VALUE);
      compare(i * Float.MIN_VALUE);
      compare(Double.parseDouble("1e" + i));
      compare(Double.parseDouble(random.nextInt(1_000) + "e" + i / 30));
      compare(Double.longBitsToDouble(random.nextLong()));
      compare(Float.intBitsToFloat(random.nextInt()));
    }
  }

  private static void compare(double value) {
    assertEquals(ShortestDecimal.ofDouble(value), ShortestDecimal.computeDouble(value));
    assertEquals(
        ShortestDecimal.ofFloat((float) value), ShortestDecimal.computeFloat((float) value));
  }
}
