package io.tidemark.machines;

import static io.tidemark.machines.Release.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.recipes.internal.StrictJsonSerializer;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Imitates the classes of other libraries. {@code KotlinValuesTest} uses the real ones. */
class ForeignValuesTest {
  static final class Tags extends HashSet<String> {}

  record Label(Tags tags) {}

  record Catalog(List<String> names, Set<String> tags, Map<String, Long> prices) {}

  sealed interface Status {}

  private static final class Blocked implements Status {
    private static final Status ONLY = new Blocked();
  }

  record Card(Status status) {}

  static final class Unit {
    static final Unit GRAM = new Unit("g");
    static final Unit LITRE = new Unit("l");
    final String symbol;

    private Unit(String symbol) {
      this.symbol = symbol;
    }
  }

  static final class Draft {
    String title = "";
    transient String text = "";

    @Override
    public boolean equals(Object other) {
      return other instanceof Draft draft && title.equals(draft.title) && text.equals(draft.text);
    }

    @Override
    public int hashCode() {
      return title.hashCode();
    }
  }

  record Filter(Map<String, Optional<Pattern>> patterns, Object any) {}

  record Cards(Chain<Card> all) {}

  interface Chain<T> {
    List<T> elements();
  }

  record ListChain<T>(List<T> elements) implements Chain<T> {}

  private static final ValueConverter<Pattern, String> PATTERNS =
      ValueConverter.of(Pattern.class, String.class, Pattern::pattern, Pattern::compile);

  private static <T> T restored(T value, ValueConverter<?, ?>... converters) {
    MachineType<Object, T> type = MachineType.of("test", value);
    for (ValueConverter<?, ?> converter : converters) {
      type = type.withConverter(converter);
    }
    Release<T> release = Release.of(type);
    return release.read(release.write(value));
  }

  @Test
  void an_unrestorable_class_is_rejected_by_its_declaration_before_any_instance_is_serialized() {
    assertRejected(() -> restored(new Label(null)), "'tags' of Label", "withConverter");
    assertRejected(() -> StrictJsonSerializer.of(JsonNode.class), "withConverter");
    assertRejected(() -> StrictJsonSerializer.of(Unit.class), "constants", "withConverter");
  }

  @Test
  void a_value_that_would_lose_the_contents_of_a_transient_field_is_rejected() {
    Draft draft = new Draft();
    assertThat(restored(draft)).isEqualTo(draft);

    draft.text = "unsaved";
    assertRejected(() -> restored(draft), "transient", "withConverter");
  }

  @Test
  void fields_of_collection_interfaces_accept_other_implementations() {
    Catalog catalog =
        new Catalog(
            new CopyOnWriteArrayList<>(List.of("b", "a")),
            new CopyOnWriteArraySet<>(List.of("z", "a")),
            new ConcurrentSkipListMap<>(Map.of("b", 1L, "a", 2L)));

    assertThat(restored(catalog)).isEqualTo(catalog).hasToString(catalog.toString());
  }

  @Test
  void a_map_with_its_own_comparator_or_with_identity_keys_is_rejected() {
    Map<String, Long> byLength = new ConcurrentSkipListMap<>(Comparator.comparing(String::length));

    assertRejected(() -> restored(new Catalog(null, null, byLength)), "ValueConverter");
    assertRejected(
        () -> restored(new Catalog(null, null, new IdentityHashMap<>())), "ValueConverter");
  }

  @Test
  void a_map_or_set_that_would_stop_ignoring_case_is_rejected() {
    Map<String, Long> sorted = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    sorted.putAll(Map.of("1", 1L, "Tea", 2L));
    Map<String, Long> view = Collections.synchronizedMap(sorted);
    Map<String, Long> foreign =
        new AbstractMap<>() {
          @Override
          public Set<Map.Entry<String, Long>> entrySet() {
            return sorted.entrySet();
          }

          @Override
          public boolean containsKey(Object key) {
            return sorted.containsKey(key);
          }
        };

    for (Map<String, Long> map : List.of(view, foreign, Collections.unmodifiableMap(foreign))) {
      assertRejected(() -> restored(new Catalog(null, null, map)), "CASE_INSENSITIVE_ORDER");
      assertRejected(() -> restored(new Catalog(null, map.keySet(), null)), "ignores the case");
    }
    assertThat(restored(new Catalog(null, null, sorted)).prices().get("TEA")).isEqualTo(2);
    assertThat(restored(new Catalog(null, Set.of("tea", "TEA"), null)).tags()).hasSize(2);
  }

  @Test
  void
      a_private_singleton_is_deserialized_as_the_same_instance_and_a_second_instance_is_rejected() {
    assertThat(restored(new Card(Blocked.ONLY)).status()).isSameAs(Blocked.ONLY);
    assertRejected(() -> restored(new Card(new Blocked())), "second instance");
  }

  @Test
  void a_converter_applies_at_any_depth_even_to_a_class_without_equals() {
    Filter filter =
        new Filter(Map.of("a", Optional.of(Pattern.compile("a+"))), Pattern.compile("b"));
    var ofMap = StrictJsonSerializer.of(Filter.class, List.of(PATTERNS));

    assertThat(restored(filter, PATTERNS)).hasToString(filter.toString());
    assertThat(restored(Pattern.compile("c"), PATTERNS)).hasToString("c");
    assertThat(ofMap.deserialize("t", ofMap.serialize("t", filter))).hasToString(filter.toString());
  }

  @Test
  void a_converter_to_a_generic_class_preserves_the_type_arguments_of_the_field() {
    var chains =
        ValueConverter.of(
            Chain.class, List.class, it -> it.elements(), it -> new ListChain<>((List<?>) it));
    var ofMap = StrictJsonSerializer.of(Cards.class, List.of(chains));
    Cards cards = new Cards(new ListChain<>(List.of(new Card(Blocked.ONLY))));

    assertThat(ofMap.deserialize("t", ofMap.serialize("t", cards))).isEqualTo(cards);
  }

  @Test
  void a_converter_that_loses_information_or_is_ambiguous_is_rejected() {
    var lossy = ValueConverter.of(Card.class, String.class, it -> "", it -> new Card(null));

    assertRejected(() -> restored(new Card(Blocked.ONLY), lossy), "not equal");
    assertRejected(() -> restored(0L, lossy, lossy), "two converters");
    assertRejected(
        () -> restored(0L, ValueConverter.of(Card.class, Card.class, it -> it, it -> it)),
        "has a converter itself");
    assertRejected(
        () ->
            restored(
                0L, ValueConverter.of(Long.class, String.class, String::valueOf, Long::valueOf)),
        "built-in");
  }
}
