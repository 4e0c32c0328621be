package io.tidemark.machines.internal.reflect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HeapSizeEstimatorTest {
  private record Seats(Map<String, List<Long>> rows, byte[] plan) {}

  @Test
  void a_large_state_is_estimated_by_its_objects_even_if_its_serialized_size_is_small() {
    Seats seats =
        new Seats(Map.of("a", LongStream.range(0, 100_000).boxed().toList()), new byte[5_000_000]);

    assertEquals(10e6, (double) HeapSizeEstimator.estimateBytes(seats, 10), 3e6);
  }

  @Test
  void the_estimate_falls_back_to_the_serialized_size_for_cycles_and_inaccessible_classes() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);

    assertEquals(400_000, HeapSizeEstimator.estimateBytes(cycle, 100_000));
    assertEquals(
        400_000, HeapSizeEstimator.estimateBytes(new java.io.ByteArrayOutputStream(), 100_000));
  }

  @Test
  void the_estimate_falls_back_to_the_serialized_size_if_a_collection_throws_an_error() {
    List<Object> lazy =
        new AbstractList<>() {
          @Override
          public Object get(int index) {
            throw new NoClassDefFoundError("Element");
          }

          @Override
          public int size() {
            return 5_000;
          }
        };

    assertEquals(400, HeapSizeEstimator.estimateBytes(lazy, 100));
  }
}
