package io.tidemark.machines;

import static io.tidemark.machines.Release.assertRejected;
import static io.tidemark.machines.Release.assertUnreadable;
import static io.tidemark.machines.Release.payload;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.recipes.internal.StrictJsonSerializer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Two releases read each other's values exactly, or not at all. */
class MigrationsTest {
  enum Tier {
    BASIC,
    GOLD
  }

  record Line(int count, Tier tier) {}

  record Cart(Set<Line> lines, float weight) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
      Cart   | [{"count":1,"tier":"GOLD","note":""}] | 1.0 | 'note' of Line   | removeField
      Cart   | [{"tier":"GOLD"}]                     | 1.0 | 'count' of Line  | addField
      Cart   | [{"count":1.5,"tier":"GOLD"}]         | 1.0 | 'count' of Line  | convert
      Cart   | [{"count":"1","tier":"GOLD"}]         | 1.0 | 'count' of Line  | convert
      Cart   | [{"count":null,"tier":"GOLD"}]        | 1.0 | 'count' of Line  | convert
      Cart   | [{"count":4294967297,"tier":"GOLD"}]  | 1.0 | 'count' of Line  | convert
      Cart   | [{"count":1,"tier":"IRON"}]           | 1.0 | constant 'IRON'  | renameField
      Cart   | [{"count":1,"tier":1}]                | 1.0 | 'tier' of Line   | convert
      Cart   | [null,null]                           | 1.0 | 'lines' of Cart  | convert
      Cart   | []                          | 0.123456789012 | 'weight' of Cart | convert
      Basket | []                                    | 1.0 | 'Basket'         | renameClass
      Cart@2 | []                                    | 1.0 | [lines, weight]  | run the release
      """)
  void
      an_undeclared_schema_change_fails_deserialization_with_a_message_that_names_the_location_and_the_fix(
          String type, String lines, String weight, String place, String remedy) {
    Payload stored = payload(type, "{\"lines\":%s,\"weight\":%s}".formatted(lines, weight));

    assertUnreadable(
        () -> Release.withState(new Cart(Set.of(), 0)).read(stored), "type 'test'", place, remedy);
  }

  interface One {
    enum Tier {
      FREE,
      GOLD
    }

    sealed interface Entry {}

    record Paid(long amount, Map<String, Long> notes) implements Entry {}

    record Account(Map<Tier, Entry> last) {}
  }

  interface Three {
    sealed interface Entry {}

    record Booked(long cents, long bonus) implements Entry {}

    record Wallet(Map<Tier, Entry> last) {}

    SchemaChange[] MIGRATIONS = {
      SchemaChange.toVersion(2)
          .renameField(Booked.class, "amount", "sum")
          .addField(Booked.class, "points", 0L)
          .renameClass("Paid", Booked.class),
      SchemaChange.toVersion(3)
          .renameField(Booked.class, "sum", "cents")
          .renameField(Booked.class, "points", "bonus")
          .removeField(Booked.class, "notes", Map.class, Map.of())
          .renameField(Tier.class, "FREE", "BASIC")
          .renameClass("com.shop.Bank$Account", Wallet.class)
    };
  }

  private static One.Account account(Map<String, Long> notes) {
    return new One.Account(Map.of(One.Tier.FREE, new One.Paid(500, notes)));
  }

  private static Three.Wallet wallet(long bonus) {
    return new Three.Wallet(Map.of(Tier.BASIC, new Three.Booked(500, bonus)));
  }

  @Test
  void nested_schema_changes_are_backward_and_forward_compatible_until_a_new_field_is_used() {
    Release<Object> one = Release.withState(account(Map.of()));
    Release<Object> three = Release.withState(wallet(0), Three.MIGRATIONS);

    assertEquals(wallet(0), three.read(one.write(account(Map.of("a", 1L)))));
    assertEquals(account(Map.of()), one.read(three.write(wallet(0))));
    assertEquals(wallet(7), three.read(three.write(wallet(7))));
    assertUnreadable(() -> one.read(three.write(wallet(7))), "Account@2");
    assertEquals(3, three.logic().settings().version());
  }

  @Test
  void the_strict_json_serializer_applies_schema_changes_in_both_directions() {
    StrictJsonSerializer<One.Account> one = StrictJsonSerializer.of(One.Account.class);
    StrictJsonSerializer<Three.Wallet> three =
        StrictJsonSerializer.of(Three.Wallet.class, Three.MIGRATIONS);

    assertEquals(wallet(0), three.deserialize("t", one.serialize("t", account(Map.of()))));
    assertEquals(account(Map.of()), one.deserialize("t", three.serialize("t", wallet(0))));
    assertUnreadable(() -> one.deserialize("t", three.serialize("t", wallet(7))));
  }

  record Sum(long value) {}

  record Cents(long cents) {}

  private static final SchemaChange TO_CENTS =
      SchemaChange.toVersion(3)
          .convert(
              Sum.class,
              Cents.class,
              it -> new Cents(it.value() * 100),
              it -> new Sum(it.cents() / 100));

  @Test
  void
      chained_conversions_apply_in_both_directions_and_a_value_that_would_be_rounded_keeps_the_new_version() {
    Release<Object> euros = Release.withState(0L);
    Release<Object> cents =
        Release.withState(
            new Cents(0),
            SchemaChange.toVersion(2)
                .renameClass("Long", Cents.class)
                .convert(Long.class, Sum.class, Sum::new, Sum::value),
            TO_CENTS);

    assertEquals(new Cents(500), cents.read(euros.write(5L)));
    assertEquals(5L, euros.read(cents.write(new Cents(500))));
    assertEquals("Cents@3 {\"cents\":550}", Release.text(cents.write(new Cents(550))));
  }

  record Route(List<String> from, List<String> to) {}

  record Transfer(String from, String to) {
    Transfer {
      if (!from.startsWith("DE")) {
        throw new IllegalArgumentException(from);
      }
    }
  }

  record Total(long value) {}

  sealed interface Verdict {}

  record Yes() implements Verdict {}

  record No() implements Verdict {}

  private static SchemaChange swap(Class<?> type, String one, String other) {
    return SchemaChange.toVersion(2)
        .renameField(type, one, "x")
        .renameField(type, other, one)
        .renameField(type, "x", other);
  }

  static Stream<List<SchemaChange>> silent() {
    SchemaChange two = SchemaChange.toVersion(2);
    SchemaChange four = SchemaChange.toVersion(4);
    return Stream.of(
        List.of(
            two.convert(
                Sum.class,
                Total.class,
                it -> new Total(it.value() * 100),
                it -> new Sum(it.value() / 100))),
        List.of(
            TO_CENTS,
            four.convert(
                Cents.class,
                Total.class,
                it -> new Total(it.cents()),
                it -> new Cents(it.value()))),
        List.of(
            two.convert(
                Transfer.class, Transfer.class, it -> new Transfer(it.from(), ""), it -> it)),
        List.of(two.convert(One.Tier.class, Tier.class, it -> Tier.BASIC, it -> One.Tier.FREE)),
        List.of(two.convert(Bill.class, Bill.class, it -> new Bill(List.of()), it -> it)),
        List.of(swap(Route.class, "from", "to")),
        List.of(swap(Transfer.class, "from", "to")),
        List.of(swap(Tier.class, "BASIC", "GOLD")),
        List.of(two.renameClass("Yes", No.class).renameClass("No", Yes.class)),
        List.of(
            two.removeField(Route.class, "to", List.class, List.of()),
            four.addField(Route.class, "to", List.of())),
        List.of(
            two.removeField(Sum.class, "value", long.class, 0L),
            four.addField(Sum.class, "value", 0L)));
  }

  @ParameterizedTest
  @MethodSource("silent")
  void schema_changes_whose_later_removal_would_silently_alter_stored_values_are_rejected(
      List<SchemaChange> all) {
    assertRejected(
        () -> Release.withState(new Yes(), all.toArray(SchemaChange[]::new)), "a new name");
  }

  @Test
  void a_field_name_can_be_reused_for_the_same_field_or_with_a_different_type() {
    SchemaChange two = SchemaChange.toVersion(2);

    Release.withState(
        0L, two.renameField(Transfer.class, "to", "x").renameField(Transfer.class, "x", "to"));
    Release.withState(
        0L, two.removeField(Sum.class, "value", String.class, "").addField(Sum.class, "value", 0L));
  }

  @Test
  void a_value_that_would_be_misread_without_its_conversion_is_stored_with_the_new_version() {
    UnaryOperator<Sum> flip = it -> Math.abs(it.value()) == 4711 ? new Sum(-it.value()) : it;
    Release<Object> two =
        Release.withState(
            new Sum(0), SchemaChange.toVersion(2).convert(Sum.class, Sum.class, flip, flip));
    Release<Object> withoutSchemaChanges = Release.withState(new Sum(0));

    assertEquals(new Sum(5), withoutSchemaChanges.read(two.write(new Sum(5))));
    assertUnreadable(() -> withoutSchemaChanges.read(two.write(new Sum(4711))), "version 2");
  }

  @Test
  void a_scalar_or_collection_state_whose_class_changed_is_unreadable_without_a_conversion() {
    Release<Object> one = Release.withState(0);
    Release<Object> two =
        Release.withState(
            new Sum(0),
            SchemaChange.toVersion(2)
                .renameClass("Integer", Sum.class)
                .convert(Integer.class, Sum.class, it -> new Sum(it), it -> (int) it.value()));

    for (Object empty : List.of(0L, new Sum(0), List.of())) {
      assertUnreadable(
          () -> Release.withState(empty).read(one.write(5)), "renameClass(\"Integer\"", "convert");
    }
    assertUnreadable(
        () -> Release.withState(Set.of()).read(Release.withState(List.of()).write(List.of(1))));
    assertEquals(new Sum(5), two.read(one.write(5)));
    assertEquals(5, one.read(two.write(new Sum(5))));
    assertEquals("of a vague type", one.read(one.write("of a vague type")));
  }

  @Test
  void rename_class_also_applies_to_a_class_that_appears_in_no_declared_field_type() {
    Release<Object> one = Release.withState(List.of());
    Release<Object> two =
        Release.withState(
            List.of(), SchemaChange.toVersion(2).renameClass(One.Tier.class.getName(), Tier.class));

    assertEquals(List.of(Tier.GOLD), two.read(one.write(List.of(One.Tier.GOLD))));
    assertEquals(List.of(One.Tier.GOLD), one.read(two.write(List.of(Tier.GOLD))));
  }

  @Test
  void
      a_schema_change_that_does_not_match_the_classes_or_the_version_order_is_rejected_at_startup() {
    SchemaChange two = SchemaChange.toVersion(2);
    SchemaChange three = SchemaChange.toVersion(3).renameField(Sum.class, "a", "value");

    assertRejected(
        () -> Release.withState(0L, two.addField(Sum.class, "typo", 0L)), "'typo' of Sum");
    assertRejected(
        () -> Release.withState(0L, two.addField(Sum.class, "value", 0)), "is not of type long");
    assertRejected(
        () -> Release.withState(0L, two.removeField(Sum.class, "value", long.class, 0L)), "twice");
    assertRejected(() -> Release.withState(0L, two.renameField(Tier.class, "A", "B")), "constants");
    assertRejected(
        () -> Release.withState(0L, three, two.renameClass("A", Sum.class)), "oldest first");
    assertRejected(() -> MachineType.of("a", 0L).withSchemaChange(three).withVersion(2), "from 3");
  }

  record Bill(List<Sum> sums) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Bill {}

    @JsonValue
    @Override
    public List<Sum> sums() {
      return sums;
    }
  }

  @Test
  void a_conversion_that_serialization_would_bypass_is_rejected_at_startup() {
    SchemaChange sums = SchemaChange.toVersion(2).convert(Sum.class, Sum.class, it -> it, it -> it);
    SchemaChange entries =
        SchemaChange.toVersion(2).convert(One.Entry.class, One.Entry.class, it -> it, it -> it);

    assertRejected(() -> StrictJsonSerializer.of(Bill.class, sums), "Bill", "conversion of Sum");
    assertRejected(() -> StrictJsonSerializer.of(One.Entry.class, entries), "Paid", "convert each");
    StrictJsonSerializer.of(Bill.class, sums.convert(Bill.class, Bill.class, it -> it, it -> it));
    StrictJsonSerializer.of(One.Account.class, entries);
  }

  interface Flagged {
    record Sum(long value, boolean valid) {}
  }

  @Test
  void an_older_release_reads_the_declared_substitute_for_a_field_that_a_newer_release_removed() {
    Release<Object> two =
        Release.withState(
            new Flagged.Sum(0, false),
            SchemaChange.toVersion(2).addField(Flagged.Sum.class, "valid", false));
    Release<Object> three =
        Release.withState(
            new Sum(0),
            SchemaChange.toVersion(2).addField(Sum.class, "valid", false),
            SchemaChange.toVersion(3).removeField(Sum.class, "valid", boolean.class, true));

    assertEquals(new Flagged.Sum(5, true), two.read(three.write(new Sum(5))));
    assertEquals(new Sum(5), three.read(two.write(new Flagged.Sum(5, false))));
  }

  @ParameterizedTest
  @CsvSource({
    "de_DE, java.util.Locale",
    "2027-01-01T00:30:01+01:00, java.time.Instant",
    "2027-01-01T00:30:01.123456Z, java.util.Date",
    "1-2-3-4-5, java.util.UUID",
    "Ada, byte[]"
  })
  void reading_a_stored_string_as_a_type_that_would_lose_information_is_rejected(
      String text, Class<?> type) {
    assertUnreadable(
        () ->
            StrictJsonSerializer.of(type)
                .deserialize("t", StrictJsonSerializer.of(String.class).serialize("t", text)),
        "convert");
  }
}
