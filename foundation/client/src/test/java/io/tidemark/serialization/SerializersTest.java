package io.tidemark.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParseException;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class SerializersTest {
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseMap(
              Map.of(
                  "tidemark.control-messages.test",
                  SerializersTest.class.getName(),
                  "akka.actor.serialization-bindings.\"%s\"".formatted(Wish.class.getName()),
                  "tidemark-control")));

  record Order(String customer, Instant at, Optional<String> note) {}

  @ControlMessage.Name("wish")
  record Wish(String text) implements ControlMessage {}

  @AfterAll
  static void endActors() {
    KIT.shutdownTestKit();
  }

  private static <T> T roundTrip(Serializer<T> serializer, Deserializer<T> deserializer, T data) {
    ByteBuffer bytes =
        KeyValueSerialization.serialize(RecordPart.VALUE, serializer, "orders", -1, data);
    return KeyValueSerialization.deserialize(RecordPart.VALUE, deserializer, "orders", 0, 0, bytes);
  }

  private static <T> SerializationException failureOf(Deserializer<T> deserializer, String bytes) {
    return assertThrows(
        SerializationException.class,
        () ->
            KeyValueSerialization.deserialize(
                RecordPart.KEY, deserializer, "orders", 3, 17, UTF_8.encode(bytes)));
  }

  @Test
  void bytes_buffers_and_strings_survive_a_round_trip() {
    byte[] bytes = {0, -1, 7};
    ByteBuffer middle = ByteBuffer.wrap(bytes).position(1).limit(2);

    assertArrayEquals(bytes, roundTrip(Serializer.bytes(), Deserializer.bytes(), bytes));
    assertEquals(middle, roundTrip(Serializer.byteBuffer(), Deserializer.byteBuffer(), middle));
    assertEquals("tea ☕", roundTrip(Serializer.string(), Deserializer.string(), "tea ☕"));
    assertEquals("", roundTrip(Serializer.string(), Deserializer.string(), ""));
  }

  @Test
  void a_deserializer_of_bytes_reads_from_position_to_limit() {
    ByteBuffer middle = UTF_8.encode("..abc..").position(2).limit(5);

    assertEquals(
        "abc",
        KeyValueSerialization.deserialize(
            RecordPart.KEY, Deserializer.string(), "orders", 0, 0, middle.duplicate()));
    assertArrayEquals(
        new byte[] {'a', 'b', 'c'},
        KeyValueSerialization.deserialize(
            RecordPart.KEY, Deserializer.bytes(), "orders", 0, 0, middle));
  }

  @Test
  void a_record_with_instant_and_optional_fields_survives_a_json_round_trip() {
    Order order = new Order("c-7", Instant.parse("2024-05-06T07:08:09Z"), Optional.of("hot"));

    ByteBuffer json =
        KeyValueSerialization.serialize(
            RecordPart.VALUE, Serializer.json(Order.class), "orders", -1, order);

    assertEquals(
        "{\"customer\":\"c-7\",\"at\":\"2024-05-06T07:08:09Z\",\"note\":\"hot\"}",
        UTF_8.decode(json.duplicate()).toString());
    assertEquals(
        order,
        KeyValueSerialization.deserialize(
            RecordPart.VALUE, Deserializer.json(Order.class), "orders", 0, 0, json));
  }

  @Test
  void json_deserialization_ignores_unknown_properties() throws Exception {
    ByteBuffer newer =
        UTF_8.encode("{\"customer\":\"c-7\",\"at\":null,\"note\":null,\"colour\":\"red\"}");

    assertEquals("c-7", Deserializer.json(Order.class).deserialize("orders", newer).customer());
  }

  @Test
  void an_object_survives_a_round_trip_through_the_actor_systems_serialization() {
    Wish wish = new Wish("tea");

    assertEquals(
        wish,
        roundTrip(
            Serializer.ofSystem(KIT.system()),
            Deserializer.ofSystem(KIT.system(), Wish.class),
            wish));
  }

  @Test
  void the_actor_system_deserializer_rejects_an_unexpected_class_and_malformed_bytes() {
    ByteBuffer wish =
        KeyValueSerialization.serialize(
            RecordPart.VALUE, Serializer.ofSystem(KIT.system()), "orders", -1, new Wish("tea"));
    Deserializer<ReplicaMessage> other = Deserializer.ofSystem(KIT.system(), ReplicaMessage.class);

    SerializationException failure =
        assertThrows(
            SerializationException.class,
            () -> KeyValueSerialization.deserialize(RecordPart.VALUE, other, "orders", 0, 0, wish));
    assertTrue(failure.getMessage().contains("is not for a"), failure.getMessage());
    assertInstanceOf(IllegalArgumentException.class, failureOf(other, "short").getCause());
    assertInstanceOf(IllegalArgumentException.class, failureOf(other, "much too long").getCause());
  }

  @Test
  void null_stays_null_and_no_serializer_sees_it() {
    assertNull(roundTrip(Serializer.string(), Deserializer.string(), null));
  }

  @Test
  void a_deserialization_error_names_topic_partition_offset_and_cause() {
    SerializationException failure = failureOf(Deserializer.json(Order.class), "no json");

    assertEquals(RecordPart.KEY, failure.part());
    assertEquals("orders", failure.topic());
    assertEquals(3, failure.partition());
    assertEquals(17, failure.offset());
    assertInstanceOf(JsonParseException.class, failure.unredactedCause());
    assertEquals(1, failure.getMessage().lines().count(), failure.getMessage());
    assertTrue(
        failure.getMessage().startsWith("the key of a record of orders-3 at offset 17 cannot be"),
        failure.getMessage());
  }

  private static String stackTraceOf(Throwable failure) {
    StringWriter text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    return text.toString();
  }

  @Test
  void a_stack_trace_has_the_kinds_of_the_failures_but_not_the_records_contents() {
    Deserializer<String> own =
        (_, data) -> {
          String text = UTF_8.decode(data).toString();
          Exception failure = new IllegalStateException(text, new NumberFormatException(text));
          failure.addSuppressed(new IllegalStateException(text));
          throw failure;
        };

    String ofOwn = stackTraceOf(failureOf(own, "card-4111"));
    String ofJson =
        stackTraceOf(failureOf(Deserializer.json(Order.class), "{\"at\":\"card-4111\"}"));

    assertTrue(
        ofOwn.contains("IllegalStateException, caused by java.lang.NumberFormatException"), ofOwn);
    assertTrue(ofJson.contains("InvalidFormatException"), ofJson);
    assertFalse((ofOwn + ofJson).contains("card-4111"), ofOwn + ofJson);
  }

  @Test
  void an_error_of_a_deserializer_and_the_failure_of_a_serializer_do_not_quote_the_value() {
    Deserializer<String> asserting =
        (_, data) -> {
          throw new AssertionError(UTF_8.decode(data));
        };
    Serializer<String> rejecting =
        (_, data) -> {
          throw new IllegalArgumentException(data);
        };

    String traces =
        stackTraceOf(
                assertThrows(
                    IllegalStateException.class,
                    () -> roundTrip(Serializer.string(), asserting, "card-4111")))
            + stackTraceOf(
                assertThrows(
                    SerializationException.class,
                    () -> roundTrip(rejecting, asserting, "card-4111")));

    assertFalse(traces.contains("card-4111"), traces);
  }

  @Test
  void a_serialization_error_names_the_topic() {
    SerializationException failure =
        assertThrows(
            SerializationException.class,
            () ->
                KeyValueSerialization.serialize(
                    RecordPart.VALUE, Serializer.string(), "orders", -1, "\ud800"));

    assertInstanceOf(CharacterCodingException.class, failure.unredactedCause());
    assertEquals(-1, failure.offset());
    assertTrue(
        failure.getMessage().startsWith("the value of a record for topic orders cannot be seri"),
        failure.getMessage());
  }

  @Test
  void text_is_encoded_as_utf_8_with_and_without_surrogate_pairs() throws Exception {
    assertEquals(
        ByteBuffer.wrap(HexFormat.of().parseHex("3fc3a9e282ac")),
        Serializer.string().serialize("orders", "?é€"));
    assertEquals(
        ByteBuffer.wrap(HexFormat.of().parseHex("61f09f8db5")),
        Serializer.string().serialize("orders", "a" + Character.toString(0x1f375)));
    assertThrows(
        CharacterCodingException.class, () -> Serializer.string().serialize("orders", "a\udf75b"));
  }

  @Test
  void invalid_utf_8_fails_deserialization_instead_of_being_replaced() {
    ByteBuffer bad = ByteBuffer.wrap(new byte[] {(byte) 0xc3, 0x28});

    assertThrows(
        SerializationException.class,
        () ->
            KeyValueSerialization.deserialize(
                RecordPart.VALUE, Deserializer.string(), "orders", 0, 0, bad));
  }

  @Test
  void a_serializer_that_returns_null_fails_instead_of_creating_a_tombstone() {
    SerializationException failure =
        assertThrows(
            SerializationException.class,
            () ->
                KeyValueSerialization.serialize(
                    RecordPart.VALUE, (topic, data) -> null, "orders", -1, "tea"));

    assertTrue(failure.getMessage().contains("returned null"), failure.getMessage());
    assertNull(
        KeyValueSerialization.serialize(RecordPart.VALUE, Serializer.string(), "orders", -1, null));
  }

  @Retention(RetentionPolicy.RUNTIME)
  @interface Signature {}

  /** Like a Scala case class: private fields, no getters, and an annotation on the class. */
  @Signature
  static class Cup {
    private String tea;

    String tea() {
      return tea;
    }
  }

  static final class LargeCup extends Cup {
    private int ounces = 20;
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS)
  interface Drink {}

  record Tea(String kind) implements Drink {}

  record Note(scala.Option<String> text) {}

  @Test
  void json_keeps_private_fields_without_getters() {
    Cup cup = new Cup();
    cup.tea = "green";

    assertEquals(
        "green", roundTrip(Serializer.json(Cup.class), Deserializer.json(Cup.class), cup).tea());
  }

  @Test
  void json_keeps_the_fields_of_a_declared_subclass() throws Exception {
    ByteBuffer json = Serializer.json(LargeCup.class).serialize("orders", new LargeCup());

    assertEquals("{\"tea\":null,\"ounces\":20}", UTF_8.decode(json).toString());
  }

  @Test
  void json_keeps_the_subtype_of_a_polymorphic_type() {
    Drink tea = new Tea("green");

    assertEquals(tea, roundTrip(Serializer.json(Drink.class), Deserializer.json(Drink.class), tea));
  }

  @Test
  void json_rejects_a_scala_option_and_names_the_module_that_it_needs() {
    Exception failure =
        assertThrows(IllegalArgumentException.class, () -> Serializer.json(Note.class));

    assertTrue(failure.getMessage().contains("DefaultScalaModule"), failure.getMessage());
  }
}
