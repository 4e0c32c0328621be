package io.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.codec.ValueCodec;
import io.tidemark.machines.internal.codec.schema.ContainerTypes;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fuzzes the values inside commands, queries and messages, which share one codec. Each value must
 * be decoded or rejected at a cost that is linear in its size.
 */
@Tag("long")
class ValueCostTest {
  private static final long SEED = Seeds.fromProperty("tidemark.fuzz.seed");
  private static final int ELEMENTS = 30_000;

  record Seat(int row, int number) {}

  record Seats(Set<Seat> value) {}

  record Label(@JsonValue String text) {}

  @JsonSerialize
  record AnnotatedSet(Set<Seat> value) {}

  @JsonSerialize
  record AnnotatedMap(Map<Label, BigDecimal> value) {}

  record Names(Map<String, Integer> value) {}

  /** Lets the caller choose any standard class. */
  record Any(Object value) {}

  private static final ValueCodec.Factory CODECS =
      new ValueCodec.Factory(
          "the fuzzer",
          SchemaHistory.NONE,
          new AkkaSerializerBindings(ValueCostTest.class.getClassLoader()));

  private static final ValueCodec CALLS =
      CODECS.forCommandsAndQueries(
          List.of(Seats.class, AnnotatedSet.class, AnnotatedMap.class, Names.class, Any.class));

  private static final List<String> CONTAINERS =
      ContainerTypes.ALL.stream().map(it -> nameOf(it.type())).toList();

  private final Random random = new Random(SEED);

  @BeforeAll
  static void printSeed() {
    System.out.println("ValueCostTest: -Dtidemark.fuzz.seed=" + SEED);
  }

  private static String nameOf(Class<?> type) {
    return (type.getName().startsWith("scala.") ? "scala." : "") + type.getSimpleName();
  }

  private static String joined(int count, IntFunction<String> element) {
    return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(","));
  }

  private static String tagged(String type, String json) {
    return "{\"" + type + "\":" + json + "}";
  }

  private static String container(String type, int count, IntFunction<String> key) {
    IntFunction<String> element = type.endsWith("Map") ? i -> "[" + key.apply(i) + ",null]" : key;
    return tagged(type, "[" + joined(count, element) + "]");
  }

  private static String collidingLong(long index) {
    return tagged("Long", Long.toString((index << 32) | index));
  }

  private static String collidingText(int index) {
    return Integer.toBinaryString(index | (1 << 15)).replace("0", "Aa").replace("1", "BB");
  }

  private static void assertLinear(String what, long bytes, Runnable work) {
    Cost budget = new Cost((32 << 20) + 1_024 * bytes, 500_000_000 + 2_000 * bytes);
    // The first attempt may also load classes.
    if (Cost.ofRunning(work).shareOf(budget) > 1) {
      Cost cost = Cost.ofRunning(work);
      assertThat(cost.shareOf(budget)).as("%s for %.300s", cost, what).isLessThanOrEqualTo(1);
    }
  }

  /** Checks the cost of decoding, and returns the reason of the rejection; empty for none. */
  private static String rejectionOf(Class<?> type, String json) {
    Payload payload = new Payload(type.getSimpleName(), UTF_8.encode(tagged("value", json)));
    StringBuilder reason = new StringBuilder();
    assertLinear(
        json,
        json.length(),
        () -> {
          try {
            CALLS.decode(payload);
          } catch (UnreadablePayloadException e) {
            reason.append(e.getMessage());
          }
        });
    return reason.toString();
  }

  @Test
  void
      java_records_with_colliding_hash_codes_are_rejected_as_keys_but_colliding_strings_are_decoded() {
    String seats =
        "[" + joined(ELEMENTS, i -> "{\"row\":" + i + ",\"number\":" + -31 * i + "}") + "]";
    String names = "{" + joined(ELEMENTS, i -> '"' + collidingText(i) + "\":1") + "}";

    assertThat(rejectionOf(Seats.class, seats)).contains("hash codes collide");
    assertThat(rejectionOf(AnnotatedSet.class, seats)).contains("hash codes collide");
    assertThat(rejectionOf(AnnotatedMap.class, names)).contains("hash codes collide");
    assertThat(rejectionOf(Names.class, names)).isEmpty();
  }

  @Test
  void large_harmless_values_round_trip_through_the_codec() {
    Set<Seat> hall =
        IntStream.range(0, 10_000)
            .mapToObj(i -> new Seat(i / 200, i % 200))
            .collect(Collectors.toSet());

    for (Object value :
        List.of(
            new Seats(hall),
            new AnnotatedSet(hall),
            new AnnotatedMap(Map.of(new Label("a"), new BigDecimal("1.50"))),
            new Any("\"[é😀".repeat(20_000)))) {
      assertThat(CALLS.decode(CALLS.encode(value))).isEqualTo(value);
    }
  }

  @Test
  void the_hash_collision_limit_applies_when_encoding_a_command_but_not_to_events() {
    Seats colliding =
        new Seats(
            IntStream.range(0, 200)
                .mapToObj(i -> new Seat(i, -31 * i))
                .collect(Collectors.toSet()));
    ValueCodec events = CODECS.forEvents(List.of(Seats.class));

    assertThatThrownBy(() -> CALLS.encode(colliding)).hasMessageContaining("hash codes collide");
    assertThat(events.decode(events.encode(colliding))).isEqualTo(colliding);
  }

  @Test
  void huge_exponents_and_deep_nesting_are_rejected() {
    assertThat(rejectionOf(Any.class, tagged("BigDecimal", "1e999999999"))).contains("scale");
    assertThat(rejectionOf(AnnotatedMap.class, tagged("a", "1E+999999999"))).contains("scale");
    assertThat(rejectionOf(Any.class, "{\"Set\":[".repeat(400) + "]}".repeat(400)))
        .contains("nested");
  }

  /** The first factor makes the sums of the lists collide, and the second their hash codes. */
  @ParameterizedTest
  @ValueSource(ints = {-1, -31})
  void
      equal_sets_with_colliding_hash_codes_and_different_iteration_order_are_compared_in_linear_time(
          int factor) {
    Comparator<List<Integer>> ascending = Comparator.comparing(it -> it.get(0));
    List<Integer> ranks = new ArrayList<>(IntStream.range(0, ELEMENTS).boxed().toList());
    Collections.shuffle(ranks, random);
    // Filling hash sets with these lists would itself take quadratic time.
    Set<List<Integer>> first = new TreeSet<>(ascending);
    Set<List<Integer>> second = new TreeSet<>(Comparator.comparing(it -> ranks.get(it.get(0))));
    ranks.forEach(i -> first.add(List.of(i, factor * i)));
    second.addAll(first);

    assertLinear(
        "colliding lists",
        15L * ELEMENTS,
        () -> assertThat(StructuralEquality.ANY_ORDER.areEqual(first, second)).isTrue());
  }

  @Test
  void
      decoding_cost_is_linear_for_every_collection_type_with_distinct_equal_or_hash_colliding_elements() {
    for (String type : CONTAINERS) {
      rejectionOf(Any.class, container(type, ELEMENTS, i -> tagged("Integer", "" + (i << 16))));
      rejectionOf(Any.class, container(type, ELEMENTS, i -> "null"));
      rejectionOf(Any.class, container(type, ELEMENTS, ValueCostTest::collidingLong));
    }
  }

  @Test
  void nested_sets_whose_hash_codes_collide_at_both_levels_are_rejected() {
    String sets = nested("HashSet", "HashSet", /* depth= */ 2, /* width= */ 100, /* variant= */ 0);

    assertThat(rejectionOf(Any.class, sets)).contains("hash codes collide");
  }

  @Test
  void decoding_cost_is_linear_for_randomly_nested_collections_with_colliding_hash_codes() {
    List<String> keyed =
        CONTAINERS.stream()
            .filter(it -> it.matches("(?!.*(Tree|Navigable|Enum)).*(Set|Map|Bag)"))
            .toList();
    for (String type : keyed) {
      int depth = random.nextInt(2, 13);
      int width = (int) Math.pow(10_000, 1.0 / depth);
      String other = keyed.get(random.nextInt(keyed.size()));
      rejectionOf(Any.class, nested(type, other, depth, width, 0));
      rejectionOf(
          Any.class,
          container(
              other,
              2,
              i -> nested(type, type, /* depth= */ 31, /* width= */ 1, /* variant= */ 0)));
      String chain = collidingLong(0);
      for (int level = 0; level < 31; level++) {
        chain = container(type, 2, List.of(tagged("Integer", "7"), chain)::get);
      }
      rejectionOf(Any.class, container(other, 2, List.of(chain, chain)::get));
    }
  }

  /** All variants have the same hash code, and differ only in their last element. */
  private static String nested(String type, String inner, int depth, int width, int variant) {
    return depth == 0
        ? collidingLong(variant)
        : container(
            type,
            width,
            i -> nested(inner, type, depth - 1, width, i < width - 1 ? i : i + variant));
  }

  @Test
  void decoding_cost_is_linear_and_errors_are_short_for_every_scalar_type_with_huge_input() {
    String digits = "9".repeat(random.nextInt(200_000, 700_000));
    List<String> texts =
        List.of(digits, "PT" + digits + "S", "1E-999999999", "en-" + "abcde-".repeat(50_000));
    for (Class<?> type : ScalarFormat.ALL.keySet()) {
      for (String text : texts) {
        for (String json : List.of(text, '"' + text + '"')) {
          assertThat(rejectionOf(Any.class, tagged(nameOf(type), json))).hasSizeLessThan(2_000);
        }
      }
    }
  }
}
