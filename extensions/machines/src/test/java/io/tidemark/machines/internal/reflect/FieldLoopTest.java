package io.tidemark.machines.internal.reflect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FieldLoopTest {
  private record Parcel(int pieces, long cents, double weight, String label, String note) {}

  private static final Parcel PARCEL = new Parcel(-3, 1L << 40, 0.5, "fragile", null);

  @Test
  void each_function_receives_its_field_and_the_results_are_added_up() {
    FieldLoop.ValueFunction<List<Object>> collect =
        (seen, value) -> {
          seen.add(value);
          return 1;
        };
    List<FieldLoop.Step<List<Object>>> steps =
        List.of(
            new FieldLoop.OnValue<>(field("label"), collect),
            new FieldLoop.OnInteger<>(field("pieces"), (_, value) -> value),
            new FieldLoop.OnValue<>(field("weight"), collect),
            new FieldLoop.OnInteger<>(field("cents"), (_, value) -> value),
            new FieldLoop.OnValue<>(field("note"), collect),
            new FieldLoop.OnOwner<>(collect));
    List<Object> values = new ArrayList<>();

    long sum = new FieldLoop<>(steps).run(values, PARCEL);

    assertEquals(Arrays.asList("fragile", 0.5, null, PARCEL), values);
    assertEquals(4 - 3 + (1L << 40), sum);
  }

  @Test
  void steps_run_in_order_even_if_there_are_more_than_a_method_can_have_parameters() {
    for (int count : List.of(0, 1, 300)) {
      List<Integer> indexes = IntStream.range(0, count).boxed().toList();
      List<FieldLoop.Step<List<Integer>>> steps =
          indexes.stream().map(FieldLoopTest::stepThatRecords).toList();
      List<Integer> visited = new ArrayList<>();

      assertEquals(count, new FieldLoop<>(steps).run(visited, PARCEL));
      assertEquals(indexes, visited);
    }
  }

  @Test
  void an_exception_of_a_function_ends_the_loop_and_reaches_the_caller_unchanged() {
    IllegalStateException failure = new IllegalStateException();
    FieldLoop.Step<List<Integer>> failing =
        new FieldLoop.OnOwner<>(
            (_, _) -> {
              throw failure;
            });
    FieldLoop<List<Integer>> loop =
        new FieldLoop<>(List.of(stepThatRecords(1), failing, stepThatRecords(2)));
    List<Integer> visited = new ArrayList<>();

    assertSame(failure, assertThrows(RuntimeException.class, () -> loop.run(visited, PARCEL)));
    assertEquals(List.of(1), visited);
  }

  private static FieldLoop.Step<List<Integer>> stepThatRecords(int index) {
    return new FieldLoop.OnValue<>(
        field("label"),
        (visited, _) -> {
          visited.add(index);
          return 1;
        });
  }

  private static Field field(String name) {
    try {
      Field field = Parcel.class.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw new AssertionError(e);
    }
  }
}
