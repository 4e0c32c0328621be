package io.tidemark.machines;

import static io.tidemark.machines.Release.assertRejected;
import static io.tidemark.machines.Release.assertUnreadable;
import static io.tidemark.machines.Release.payload;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import java.math.BigDecimal;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.MapPSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PSortedSet;
import org.pcollections.TreePSet;

/** A value comes back as it was, or is refused. {@code RandomValuesTest} tries random types. */
class ValuesTest {
  sealed interface Payment {}

  record Card(String number) implements Payment {
    public String getNumber() {
      return "****";
    }
  }

  enum Cash implements Payment {
    COINS {},
    NOTES
  }

  record Seat(int row, int number) {}

  record Order(
      ZonedDateTime at,
      List<Payment> payments,
      Map<Seat, BigDecimal> prices,
      PSortedSet<Integer> bids,
      PSet<String> waiting,
      PMap<String, Object> loose,
      Optional<Order> next) {
    public List<Payment> getLines() {
      return payments;
    }
  }

  record Holder(Object value) implements Command<Object, Done> {}

  @SuppressWarnings("unchecked")
  private static <T> T restored(T value) {
    return (T) Release.withState(value).read(Release.withState(value).write(value));
  }

  @Test
  void a_hash_set_that_has_shrunk_keeps_its_class_and_iteration_order_in_a_round_trip() {
    Release<Object> release = Release.withState(Set.of());
    Set<Integer> left = new HashSet<>(IntStream.range(0, 100).boxed().toList());
    left.retainAll(Set.of(7, 65, 96));

    Object copy = release.read(release.write(left));

    assertEquals(HashSet.class, copy.getClass());
    assertEquals(left.toString(), copy.toString());
  }

  @Test
  void common_java_types_round_trip_with_their_iteration_order_and_have_a_stable_json_format() {
    Order order =
        new Order(
            ZonedDateTime.parse("2030-01-01T00:30+01:00[Europe/Berlin]"),
            List.of(new Card("1"), Cash.COINS),
            Map.of(new Seat(1, 2), new BigDecimal("1.10")),
            TreePSet.from(Comparator.<Integer>reverseOrder(), List.of(10, 90)),
            OrderedPSet.from(List.of("c", "b")),
            HashTreePMap.singleton("n", 50L),
            Optional.empty());

    Order read = restored(order);

    assertEquals(order, read);
    assertEquals(List.of(90, 50, 10), List.copyOf(read.bids().plus(50)));
    assertEquals(List.of("c", "b", "a"), List.copyOf(read.waiting().plus("a")));
    assertEquals(
        """
        Order {"at":"2030-01-01T00:30+01:00[Europe/Berlin]",\
        "payments":[{"Card":{"number":"1"}},{"Cash":"COINS"}],\
        "prices":[[{"row":1,"number":2},1.10]],"bids":{"@TreePSet reverse":[90,10]},\
        "waiting":{"@OrderedPSet":["c","b"]},"loose":{"n":{"Long":50}},"next":[]}""",
        Release.text(Release.withState(order).write(order)));
  }

  sealed interface Result<T> {}

  record Ok<T>(T value) implements Result<T> {}

  record Failed<T>() implements Result<T> {}

  record Full() implements Result<Long> {}

  record Results(Result<Seat> seat, Result<Long> count) {}

  @Test
  void generic_and_sealed_states_survive_a_round_trip() {
    for (Object state :
        List.of(
            HashTreePMap.singleton("A1", new Seat(1, 1)),
            Map.of("visits", 1L),
            Optional.of(Cash.COINS),
            new Results(new Ok<>(new Seat(1, 1)), new Full()))) {
      assertEquals(state, restored(state));
    }
    assertEquals("Card", Release.withState(Cash.COINS).write(new Card("1")).type());
  }

  static class Plain {
    private final long number;

    Plain(long other) {
      number = other;
    }
  }

  static final class Sub extends Plain {
    private String note;

    Sub() {
      super(0);
    }
  }

  record HasPlain(Plain plain) {}

  record Cents(long value) {
    Cents {
      value *= 100;
    }
  }

  record Id(String text) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Id {}

    @JsonValue
    @Override
    public String text() {
      return text;
    }
  }

  record Hidden(long shown, @JsonIgnore String secret) {}

  interface Open {}

  record Shapes(List<Open> all) implements Command<Object, Done> {}

  @Test
  void plain_and_jackson_annotated_classes_survive_a_round_trip() {
    Sub sub = new Sub();
    sub.note = "a";

    assertEquals(7, restored(new Plain(7)).number);
    assertEquals("a", restored(sub).note);
    assertEquals(
        List.of(new Id("a"), new Hidden(1, null)),
        restored(List.of(new Id("a"), new Hidden(1, null))));
    assertUnreadable(
        () ->
            Release.withState(new Hidden(1, null))
                .read(payload("Hidden", "{\"shown\":1,\"more\":2}")),
        "more");
  }

  @Test
  void a_value_that_a_round_trip_would_change_is_rejected_on_write() {
    Release<Object> any = Release.withState(0L);

    assertRejected(
        () -> any.write(new Holder(new TreeSet<>(Comparator.comparing(Seat::row)))),
        "'value' of Holder",
        "comparator");
    assertRejected(() -> any.write(new HasPlain(new Sub())), "would come back as a Plain");
    assertRejected(
        () -> any.write(Collections.unmodifiableMap(new TreeMap<>(String.CASE_INSENSITIVE_ORDER))),
        "cannot be created");
    assertRejected(() -> any.write(new Cents(1)), "the constructor changes");
    assertRejected(() -> any.write(new Hidden(1, "lost")), "changes Hidden");
    assertRejected(() -> any.write(new PriorityQueue<>(List.of(1))), "PriorityQueue");
    assertRejected(() -> any.write(new HashMap<String, Long>() {}), "cannot be created");
    assertRejected(
        () -> any.write(MapPSet.from(OrderedPMap.<Integer, Object>empty()).plus(2).plus(1)),
        "MapPSet");
  }

  @Test
  void a_command_with_a_field_of_an_unsealed_interface_is_rejected_at_startup() {
    assertRejected(
        () ->
            Release.of(
                MachineType.of("shop", 0L)
                    .onCommand(Shapes.class, (state, it, effect) -> effect.reply(Done.done()))),
        "'shop'",
        "'all' of Shapes",
        "seal it");
  }

  @Test
  void an_undeclared_class_in_a_command_field_of_type_object_is_rejected() {
    MachineTypeLogic<Long> logic =
        Release.of(
                MachineType.of("shop", 0L)
                    .onCommand(Holder.class, (state, it, effect) -> effect.reply(Done.done())))
            .logic();
    Holder holder = new Holder(new Seat(1, 1));
    Payload forged = Release.withState(holder).write(holder);

    assertRejected(() -> logic.encodeCall(holder), "does not declare");
    assertUnreadable(() -> logic.decodeCall(forged), "Seat");
  }

  @Test
  void structural_equality_compares_iteration_order_only_for_ordered_collections() {
    assertFalse(
        StructuralEquality.same(OrderedPSet.from(List.of(1, 2)), OrderedPSet.from(List.of(2, 1))));
    assertTrue(
        StructuralEquality.same(
            HashTreePSet.from(List.of("Aa", "BB")), HashTreePSet.from(List.of("BB", "Aa"))));
    assertFalse(StructuralEquality.same(Map.of("Aa", 1, "BB", 2), Map.of("Aa", 2, "BB", 1)));
  }

  record Team(Collection<String> names) {}

  @Test
  void the_values_view_of_a_map_keeps_its_fingerprint_after_a_snapshot_round_trip() {
    Team team = new Team(new TreeMap<>(Map.of(1, "a", 2, "b")).values());
    Release<Object> release = Release.withState(team);

    assertEquals(
        StateFingerprint.of(team, 1), StateFingerprint.of(release.read(release.write(team)), 1));
  }
}
