package io.tidemark.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tidemark.internal.text.Redaction;
import io.tidemark.internal.text.RejectedValueException;
import io.tidemark.serialization.internal.JsonMappers;
import java.nio.ByteBuffer;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The default JSON format returns what was written, or refuses. */
class ExactJsonTest {
  sealed interface Event {}

  record Credit(long cents) implements Event {}

  record Debit(long cents) implements Event {}

  @JsonTypeName("Shut")
  record Closed() implements Event {}

  enum Signal implements Event {
    PING,
    PONG {}
  }

  record Batch(List<Event> events, Optional<Event> last, Map<String, Event> named)
      implements Event {}

  record Order(String customer, int cups) {}

  private static <T> String write(Class<T> type, T value) throws Exception {
    return UTF_8.decode(Serializer.json(type).serialize("t", value)).toString();
  }

  /** Reads JSON in which apostrophes stand for quotation marks. */
  private static <T> T read(Class<T> type, String json) throws Exception {
    return Deserializer.json(type).deserialize("t", UTF_8.encode(json.replace('\'', '"')));
  }

  private static <T> void assertRoundTrip(Class<T> type, T value) throws Exception {
    assertEquals(value, read(type, write(type, value)));
  }

  private static void assertUnreadable(Class<?> type, String... documents) {
    assertAll(
        Stream.of(documents)
            .map(
                json ->
                    () -> {
                      Deserializer.json(type);
                      Exception failure =
                          assertThrows(Exception.class, () -> read(type, json), json);
                      assertTrue(
                          failure instanceof JacksonException
                              || failure instanceof RejectedValueException,
                          failure::toString);
                    }));
  }

  private static void assertFailsWith(String advice, Executable action) {
    String reason = Redaction.describe(assertThrows(Exception.class, action));
    assertTrue(reason.contains(advice), reason);
  }

  private static void assertRefused(Class<?> type, String path, String advice) {
    String message =
        assertThrows(IllegalArgumentException.class, () -> Serializer.json(type)).getMessage();
    assertTrue(message.contains(" at " + path + ": ") && message.contains(advice), message);
  }

  @Test
  void a_value_of_a_sealed_type_is_written_with_its_name() throws Exception {
    assertEquals("{\"@type\":\"Debit\",\"cents\":100}", write(Event.class, new Debit(100)));
    assertEquals("{\"@type\":\"Shut\"}", write(Event.class, new Closed()));
    assertEquals(new Debit(100), read(Event.class, "{'cents':100,'@type':'Debit'}"));
  }

  @Test
  void sealed_types_survive_in_containers_and_in_themselves() throws Exception {
    Event inner = new Batch(List.of(Signal.PING, Signal.PONG), Optional.empty(), Map.of());

    assertRoundTrip(
        Event.class,
        new Batch(
            List.of(new Credit(1), new Debit(1), inner),
            Optional.of(new Closed()),
            Map.of("a", new Debit(2))));
  }

  @Test
  void a_missing_an_unknown_or_another_subtypes_name_fails() throws Exception {
    assertUnreadable(Event.class, "{'cents':1}", "{'@type':'Refund','cents':1}");
    assertUnreadable(Credit.class, "{'@type':'Debit','cents':1}", "{'cents':1,'@type':'Debit'}");
    assertEquals(new Credit(1), read(Credit.class, write(Event.class, new Credit(1))));
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
  sealed interface Shape {}

  record Circle(int radius) implements Shape {}

  record Square(int side) implements Shape {}

  record Credits(@JsonDeserialize(as = Credit.class) Event only) {}

  @Test
  void what_a_plain_mapper_wrote_correctly_keeps_its_bytes() throws Exception {
    ObjectMapper released = JsonMappers.create();
    for (Object value : List.of(new Credit(1), new Circle(2), new Credits(new Credit(3)))) {
      assertSameBytes(released, value.getClass(), value);
    }
    assertSameBytes(released, Shape.class, new Circle(2));
  }

  private static <T> void assertSameBytes(ObjectMapper mapper, Class<T> type, Object value)
      throws Exception {
    String json = mapper.writerFor(type).writeValueAsString(value);
    assertEquals(json, write(type, type.cast(value)));
    assertEquals(value, read(type, json));
  }

  @Test
  void a_subtype_that_the_annotations_do_not_list_survives() throws Exception {
    assertRoundTrip(Shape.class, new Square(3));
  }

  @Test
  void a_renamed_field_fails_at_any_depth_and_the_error_names_it() {
    assertFailsWith("[cups] of Order", () -> read(Order.class, "{'customer':'a','quantity':3}"));
    assertUnreadable(Order.class, "{'extra':{'cups':[1]},'customer':'a'}", "{'other':1}");
    assertUnreadable(
        Event.class,
        "{'@type':'Debit','amount':1}",
        "{'amount':1,'@type':'Debit'}",
        "{'@type':'Batch','events':[{'amount':1,'@type':'Debit'}],'last':null,'named':{}}");
  }

  record Renamed(String customer, @JsonAlias("cups") int quantity, boolean sugar) {}

  @JsonIgnoreProperties("cups")
  record Replaced(String customer, int pots) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Lenient(String customer, int pots) {}

  record Sparse(String customer, @JsonInclude(JsonInclude.Include.NON_NULL) String note) {}

  record Computed(String customer, int cups, double price) {
    public boolean isEmpty() {
      return cups == 0;
    }
  }

  @Test
  void a_class_can_gain_and_lose_fields() throws Exception {
    assertEquals(new Order("a", 0), read(Order.class, "{'customer':'a'}"));
    assertEquals(new Order("a", 3), read(Order.class, "{'x':{'y':[{}]},'cups':3,'customer':'a'}"));
    assertEquals(new Sparse("a", null), read(Sparse.class, "{'customer':'a','added':1}"));
    assertEquals(
        new Computed("a", 3, 0), read(Computed.class, "{'customer':'a','cups':3,'empty':false}"));
  }

  @Test
  void annotations_declare_renamed_and_removed_fields() throws Exception {
    String json = write(Order.class, new Order("a", 3));

    assertEquals(new Renamed("a", 3, false), read(Renamed.class, json));
    assertEquals(new Replaced("a", 0), read(Replaced.class, json));
    assertEquals(new Lenient("a", 0), read(Lenient.class, json));
  }

  record Scalars(
      Integer count,
      byte small,
      float ratio,
      boolean flag,
      DayOfWeek day,
      LocalDate date,
      LocalDateTime time,
      long[] numbers) {}

  @Test
  void a_value_that_its_field_cannot_hold_fails() {
    assertUnreadable(
        Order.class, "{'cups':2.9}", "{'cups':null}", "{'cups':''}", "{'cups':3000000000}");
    assertUnreadable(
        Scalars.class,
        "{'count':2.9}",
        "{'count':''}",
        "{'small':200}",
        "{'ratio':1e50}",
        "{'ratio':null}",
        "{'flag':2}",
        "{'day':1}",
        "{'date':'2027-01-08T23:30:00'}",
        "{'time':'2027-01-08T23:30:00Z'}",
        "{'numbers':[2.9]}",
        "{'numbers':[null]}");
  }

  @Test
  void a_second_value_and_a_duplicate_key_fail() throws Exception {
    assertUnreadable(Order.class, "{'cups':1}{'cups':2}", "{'cups':1} x", "{'cups':1,'cups':2}");
    assertEquals(new Order(null, 1), read(Order.class, "{'cups':1}\r\n"));
  }

  record Trip(OffsetDateTime start, ZonedDateTime end, ZoneId zone) {}

  @Test
  void offsets_and_time_zones_survive() throws Exception {
    ZoneId berlin = ZoneId.of("Europe/Berlin");
    ZonedDateTime repeatedHour = LocalDateTime.parse("2026-10-25T02:30").atZone(berlin);
    OffsetDateTime start = OffsetDateTime.parse("2027-01-08T00:30+02:00");

    assertRoundTrip(Trip.class, new Trip(start, repeatedHour, berlin));
    assertRoundTrip(Trip.class, new Trip(start, repeatedHour.withLaterOffsetAtOverlap(), berlin));
  }

  interface Open {}

  record HasOpen(List<Open> items) {}

  sealed interface Outer {}

  record Loose(Map<String, Object> details) implements Outer {}

  record Box<T>(T value) {}

  record Id(String text) {}

  record ById(Map<Id, String> names) {}

  record ByOrder(Map<Order, String> names) {}

  record Twice(Optional<Optional<String>> note) {}

  static final class Cart extends ArrayList<String> {
    public String owner;
  }

  record Paired(Map.Entry<String, Object> entry) {}

  final class Inner {
    private final int first = ExactJsonTest.this.hashCode();

    int first() {
      return first;
    }
  }

  sealed interface Ambiguous {
    record Credit() implements Ambiguous {}

    interface More {
      record Credit() implements Ambiguous {}
    }
  }

  @Test
  void a_type_that_cannot_round_trip_is_refused_with_the_path_and_a_remedy() {
    assertRefused(Open.class, "Open", "sealed");
    assertRefused(HasOpen.class, "HasOpen.items[]", "sealed");
    assertRefused(Outer.class, "Outer(Loose).details[]", "JsonNode");
    assertRefused(Box.class, "Box.value", "type variable");
    assertRefused(ById.class, "ById.names[key]", "@JsonValue");
    assertRefused(ByOrder.class, "ByOrder.names[key]", "list of entries");
    assertRefused(Twice.class, "Twice.note", "null");
    assertRefused(Cart.class, "Cart", "only its elements");
    assertRefused(Paired.class, "Paired.entry[]", "JsonNode");
    assertRefused(Inner.class, "Inner", "static class");
    assertRefused(Ambiguous.class, "Ambiguous", "@JsonTypeName");
  }

  @Test
  void a_reader_accepts_an_untyped_field_but_not_a_type_that_it_cannot_create() throws Exception {
    assertEquals(new Loose(Map.of("a", 1)), read(Loose.class, "{'details':{'a':1}}"));
    assertThrows(IllegalArgumentException.class, () -> Deserializer.json(Open.class));
  }

  @Test
  void an_own_mapper_is_used_as_it_is() throws Exception {
    ObjectMapper mapper = new ObjectMapper();
    ByteBuffer json = Serializer.json(Loose.class, mapper).serialize("t", new Loose(Map.of()));

    assertEquals(
        new Loose(Map.of()), Deserializer.json(Loose.class, mapper).deserialize("t", json));
    assertEquals(2, Deserializer.json(Integer.class, mapper).deserialize("t", UTF_8.encode("2.9")));
  }

  static class Animal {
    private final List<String> names = new ArrayList<>();

    public List<String> getAliases() {
      return names;
    }
  }

  static final class Dog extends Animal {
    public int tricks = 3;
  }

  record Zoo(Dog guard, List<Animal> animals) {}

  @Test
  void a_subclass_fails_where_its_superclass_is_declared() throws Exception {
    assertFailsWith("declared as Animal", () -> write(Animal.class, new Dog()));
    assertFailsWith(
        "declared as Animal", () -> write(Zoo.class, new Zoo(null, List.of(new Dog()))));

    Zoo zoo = new Zoo(new Dog(), List.of(new Animal()));
    assertInstanceOf(Dog.class, read(Zoo.class, write(Zoo.class, zoo)).guard());
  }

  @Test
  void a_getter_with_another_name_does_not_double_a_list() throws Exception {
    Animal animal = new Animal();
    animal.getAliases().add("Rex");

    assertEquals(List.of("Rex"), read(Animal.class, write(Animal.class, animal)).getAliases());
  }

  static final class Sku {
    private final String text;

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Sku(String text) {
      this.text = text;
    }

    @JsonValue
    String text() {
      return text;
    }
  }

  static final class Catalog {
    public Map<Sku, Sku> replacements = Map.of(new Sku("a"), new Sku("b"));
    public JsonNode details = new ObjectMapper().createObjectNode().put("x", 1);
    @JsonUnwrapped public Dog mascot = new Dog();
  }

  @Test
  void jacksons_own_annotations_and_trees_work() throws Exception {
    Catalog catalog = new Catalog();
    catalog.mascot.tricks = 7;
    String json = write(Catalog.class, catalog);

    assertEquals(json, write(Catalog.class, read(Catalog.class, json)));
  }

  static final class Basket {
    @JsonIgnore private final List<String> contents = new ArrayList<>();
    private final transient Map<String, Integer> cents = new HashMap<>();

    public List<String> getItems() {
      return contents;
    }

    public Map<String, Integer> getPrices() {
      return cents;
    }
  }

  @Test
  void a_collection_that_is_stored_only_through_its_getter_keeps_its_elements() throws Exception {
    Basket basket = new Basket();
    basket.getItems().add("tea");
    basket.getPrices().put("tea", 3);

    Basket copy = read(Basket.class, write(Basket.class, basket));

    assertEquals(List.of("tea"), copy.getItems());
    assertEquals(Map.of("tea", 3), copy.getPrices());
  }

  static class Labelled<T> {
    final transient List<T> labels = new ArrayList<>(/* initialCapacity= */ 1);

    public List<T> getLabels() {
      return Collections.unmodifiableList(labels);
    }
  }

  static final class Shelf extends Labelled<Order> {
    public List<String> stored = new ArrayList<>();
    transient List<String> items = new ArrayList<>();
    transient Set<Long> lazy;
    transient int[] counts;
    transient int visits;
    transient LocalDate opened;
    transient List<String> cache;

    public List<String> getItems() {
      return List.copyOf(items);
    }

    public Set<Long> getNumbers() {
      if (lazy == null) {
        lazy = new HashSet<>();
      }
      return lazy;
    }

    public int[] getCounts() {
      return counts;
    }

    public int getVisits() {
      return visits;
    }

    @JsonFormat(pattern = "dd.MM.yyyy")
    public LocalDate getOpened() {
      return opened;
    }

    public List<String> getSorted() {
      if (cache == null) {
        cache = new ArrayList<>(stored.stream().sorted().toList());
      }
      return cache;
    }
  }

  static final class Ticket {
    final int id;
    transient List<String> notes = new ArrayList<>();

    @JsonCreator
    Ticket(@JsonProperty("id") int id) {
      this.id = id;
    }

    public List<String> getNotes() {
      return notes;
    }
  }

  @Test
  void a_transient_field_that_a_getter_exposes_is_restored() throws Exception {
    Shelf shelf = new Shelf();
    shelf.labels.add(new Order("a", 1));
    shelf.stored = List.of("b", "a");
    shelf.items.add("tea");
    shelf.getNumbers().add(7L);
    shelf.counts = new int[] {1, 2};
    shelf.visits = 3;
    shelf.opened = LocalDate.of(2027, 1, 8);
    Ticket ticket = new Ticket(1);
    ticket.notes.add("urgent");
    String json = write(Shelf.class, shelf);

    assertEquals(json, write(Shelf.class, read(Shelf.class, json)));
    assertEquals(shelf.labels, read(Shelf.class, json).labels);
    assertEquals(ticket.notes, read(Ticket.class, write(Ticket.class, ticket)).notes);
    assertEquals(ticket.notes, read(Ticket.class, "{'notes':['urgent'],'id':1}").notes);
  }

  static class Copying {
    final transient List<String> contents = new ArrayList<>();

    public List<String> getItems() {
      return new ArrayList<>(contents);
    }
  }

  static final class DeclaredAsComputed extends Copying {
    @Override
    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public List<String> getItems() {
      return super.getItems();
    }
  }

  static final class Converting {
    transient Set<String> words = new HashSet<>();

    public List<String> getTags() {
      return List.copyOf(words);
    }
  }

  static final class Untyped {
    transient List<Object> things = new ArrayList<>();

    public List<Object> getThings() {
      return things;
    }
  }

  static final class Extensible {
    transient Map<String, String> extras = new HashMap<>();

    @JsonAnyGetter
    public Map<String, String> all() {
      return extras;
    }
  }

  @Test
  void a_getter_whose_transient_field_cannot_be_restored_is_refused() throws Exception {
    assertRefused(Copying.class, "Copying.items", "'contents'");
    assertRefused(Converting.class, "Converting.tags", "add a setter");
    assertRefused(Untyped.class, "Untyped.things[]", "JsonNode");
    assertRefused(Extensible.class, "Extensible.all", "@JsonAnySetter");
    assertEquals("{\"items\":[]}", write(DeclaredAsComputed.class, new DeclaredAsComputed()));
  }

  record Switches(
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) boolean light,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) Boolean fan) {}

  @Test
  void a_boolean_that_is_written_as_a_number_is_read_back() throws Exception {
    assertRoundTrip(Switches.class, new Switches(true, false));
    assertEquals(new Switches(false, null), read(Switches.class, "{}"));
    assertUnreadable(Switches.class, "{'light':2,'fan':0}");
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, visible = true)
  @JsonSubTypes(@JsonSubTypes.Type(value = Letter.class, name = "letter"))
  sealed interface Mail {}

  record Letter(int grams) implements Mail {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind", visible = true)
  sealed interface Freight {}

  record Crate(int grams, int addedLater) implements Freight {}

  @Test
  void a_visible_type_name_is_neither_another_subtype_nor_a_renamed_field() throws Exception {
    assertRoundTrip(Mail.class, new Letter(20));
    assertEquals(
        new Crate(1, 0),
        read(
            Freight.class, write(Freight.class, new Crate(1, 2)).replace(",\"addedLater\":2", "")));
  }

  record Request(int id, @JsonIgnore Object context) {}

  @JsonIgnoreProperties("context")
  static final class Task {
    public int id;
    public Object context = "local";
  }

  @Test
  void an_ignored_field_may_have_any_type() throws Exception {
    assertRoundTrip(Request.class, new Request(1, null));
    assertEquals("{\"id\":0}", write(Task.class, new Task()));
  }

  record Discount(int id, Integer percent, Long cents, Boolean approved, Double rate) {}

  @Test
  void a_missing_wrapper_is_null_and_not_zero() throws Exception {
    assertEquals(new Discount(1, null, null, null, null), read(Discount.class, "{'id':1}"));
  }
}
