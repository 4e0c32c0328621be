package io.tidemark.machine.internal.reflect;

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
  void a_large_state_from_a_small_event_has_its_real_size() {
    Seats seats =
        new Seats(Map.of("a", LongStream.range(0, 100_000).boxed().toList()), new byte[5_000_000]);

    assertEquals(10e6, (double) HeapSizeEstimator.of(seats, 10), 3e6);
  }

  @Test
  void the_serialized_size_stands_for_cycles_and_closed_classes() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);

    assertEquals(400_000, HeapSizeEstimator.of(cycle, 100_000));
    assertEquals(400_000, HeapSizeEstimator.of(new java.io.ByteArrayOutputStream(), 100_000));
  }

  @Test
  void an_error_of_the_applications_collection_does_not_reach_the_replica() {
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

    assertEquals(400, HeapSizeEstimator.of(lazy, 100));
  }
}
