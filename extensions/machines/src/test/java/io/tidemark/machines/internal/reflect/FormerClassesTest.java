package io.tidemark.machines.internal.reflect;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machines.SchemaChange;
import io.tidemark.machines.internal.SchemaChangeAccess;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import scala.Tuple2;

/** A later release reproduces the hashes that an earlier release computed with its own classes. */
@SuppressWarnings("SameNameButDifferent") // Two releases have classes with the same names.
class FormerClassesTest {
  interface First {
    enum Tier {
      BASIC,
      GOLD
    }

    sealed interface Status {}

    record Open() implements Status {}

    record Frozen(String reason) implements Status {}

    record Price(int euros) {}

    record Bank(List<Integer> archive, Map<Tier, Status> tiers, List<Price> prices) {}
  }

  interface Third {
    enum Tier {
      BASIC,
      PREMIUM
    }

    sealed interface Status {}

    record Open(long since) implements Status {}

    record Blocked(String cause) implements Status {}

    record PriceInEuros(int euros) {}

    record Price(long cents) {}

    record Branch(
        List<Integer> years, Map<Tier, Status> levels, List<Price> prices, List<String> added) {}
  }

  private static final SchemaHistory HISTORY =
      SchemaHistory.NONE
          .plus(
              SchemaChangeAccess.stepsOf(
                  SchemaChange.toVersion(2)
                      .renameClass("com.example.Types$Frozen", Third.Blocked.class)
                      .renameField(Third.Blocked.class, "reason", "cause")
                      .renameField(Third.Branch.class, "archive", "old")
                      .addField(Third.Branch.class, "extra", List.of("a"))
                      .addField(Third.Open.class, "since", 7L)))
          .plus(
              SchemaChangeAccess.stepsOf(
                  SchemaChange.toVersion(3)
                      .renameClass("Bank", Third.Branch.class)
                      .renameField(Third.Branch.class, "old", "years")
                      .renameField(Third.Branch.class, "tiers", "levels")
                      .renameField(Third.Branch.class, "extra", "added")
                      .renameField(Third.Tier.class, "GOLD", "PREMIUM")
                      .convert(
                          Third.PriceInEuros.class,
                          Third.Price.class,
                          it -> new Third.Price(100L * it.euros()),
                          it -> new Third.PriceInEuros((int) (it.cents() / 100)))));

  private static <T> List<T> listOf(int size, IntFunction<T> element) {
    return IntStream.range(0, size).mapToObj(element).toList();
  }

  private static First.Bank first(int size) {
    return new First.Bank(
        listOf(size, it -> size - it),
        Map.of(First.Tier.BASIC, new First.Open(), First.Tier.GOLD, new First.Frozen("" + size)),
        listOf(size, it -> new First.Price(size + it)));
  }

  private static Third.Branch third(int size) {
    return new Third.Branch(
        listOf(size, it -> size - it),
        Map.of(
            Third.Tier.BASIC, new Third.Open(7), Third.Tier.PREMIUM, new Third.Blocked("" + size)),
        listOf(size, it -> new Third.Price(100L * (size + it))),
        List.of("a"));
  }

  @Test
  void fingerprints_are_reproduced_also_where_the_order_of_fields_decides_what_the_budget_covers() {
    FormerClasses classes = HISTORY.formerClasses();
    for (int size = 0; size < 80; size++) {
      for (long events : new long[] {1, 65}) {
        assertThat(StateFingerprint.of(third(size), events, ValueConverters.NONE, classes))
            .isEqualTo(StateFingerprint.of(first(size), events));
      }
    }
  }

  @Test
  void change_hashes_are_reproduced() {
    FormerClasses classes = HISTORY.formerClasses();
    for (int size = 0; size < 5; size++) {
      assertThat(StateChangeHash.of(third(size), third(size + 1), ValueConverters.NONE, classes))
          .isEqualTo(
              StateChangeHash.of(
                  first(size), first(size + 1), ValueConverters.NONE, FormerClasses.CURRENT));
    }
  }

  @Test
  void the_names_of_a_scala_case_class_and_its_added_parameters_are_undone() {
    FormerClasses classes = new FormerClasses();
    classes.undoRenamedClass(Tuple2.class, "Some$");
    classes.undoRenamedField(Tuple2.class, "value", "_1");
    classes.undoAddedField(Tuple2.class, "_2");
    Object former = new scala.Some<>("a");
    Object current = new Tuple2<>("a", "b");

    assertThat(StateFingerprint.of(current, 1, ValueConverters.NONE, classes))
        .isEqualTo(StateFingerprint.of(former, 1));
    assertThat(StateChangeHash.of("", current, ValueConverters.NONE, classes))
        .isEqualTo(StateChangeHash.of("", former, ValueConverters.NONE, FormerClasses.CURRENT));
  }
}
