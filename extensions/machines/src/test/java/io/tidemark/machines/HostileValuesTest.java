package io.tidemark.machines;

import static io.tidemark.machines.Release.assertRejected;
import static io.tidemark.machines.Release.assertUnreadable;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.serialization.JSerializer;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.jackson.AkkaSerializationDeserializer;
import akka.serialization.jackson.AkkaSerializationSerializer;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.github.luben.zstd.Zstd;
import com.typesafe.config.ConfigFactory;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.internal.ActorSystemCodec;
import io.tidemark.serialization.internal.SerializerInputCheck;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Sends forged values to Akka's Jackson serializers, both as records and as queries. The tests for
 * records are here too, because this module's tests have those serializers.
 */
class HostileValuesTest {
  record Json(String text) implements Query<Object, Long> {}

  record Cbor(String text) implements Query<Object, Long> {}

  record Lz4(String text) implements Query<Object, Long> {}

  record Wrapped(String text) implements Query<Object, Long> {}

  record Envelope(
      @JsonSerialize(using = AkkaSerializationSerializer.class)
          @JsonDeserialize(using = AkkaSerializationDeserializer.class)
          Object content) {}

  /** An application's serializer that leaves the work to Akka's Jackson serializer. */
  public static final class Delegating extends JSerializer {
    @Override
    public int identifier() {
      return 7_001;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object value) {
      return serializerOf(Json.class).toBinary(new Json(((Wrapped) value).text()));
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> type) {
      return new Wrapped(
          SerializationExtension.get(SYSTEM).deserialize(bytes, Json.class).get().text());
    }
  }

  private static final ActorSystem<Void> SYSTEM =
      ActorSystem.create(
          Behaviors.empty(),
          "hostile",
          ConfigFactory.parseString(
              """
              akka.actor.serializers.delegating = "%1$s$Delegating"
              akka.actor.serializers.lz4 = "akka.serialization.jackson.JacksonJsonSerializer"
              akka.actor.serialization-identifiers.lz4 = 7002
              akka.serialization.jackson.lz4.compression.algorithm = lz4
              akka.actor.serialization-bindings {
                "%1$s$Json" = jackson-json
                "%1$s$Envelope" = jackson-json
                "%1$s$Cbor" = jackson-cbor
                "%1$s$Lz4" = lz4
                "%1$s$Wrapped" = delegating
              }
              """
                  .formatted(HostileValuesTest.class.getName())));

  private final ActorSystemCodec records = new ActorSystemCodec(SYSTEM);
  private final MachineTypeLogic<Object> machine =
      MachineType.<Object, Object>of("hostile", 0L)
          .onQuery(Json.class, (state, query) -> 1L)
          .onQuery(Cbor.class, (state, query) -> 1L)
          .onQuery(Lz4.class, (state, query) -> 1L)
          .onQuery(Wrapped.class, (state, query) -> 1L)
          .createLogic(new AkkaSerializerBindings(SYSTEM));

  @AfterAll
  static void stop() {
    SYSTEM.terminate();
  }

  @Test
  void a_value_that_decompresses_beyond_the_limit_is_rejected() throws IOException {
    for (Query<Object, Long> value : valuesOf("")) {
      assertForgeryIsRejected(value, HexFormat.of().parseHex("87d96df67ffffff000"), "decompress");
      assertForgeryIsRejected(value, gzip(new byte[(1 << 20) + 1]), "decompress");
    }
  }

  @Test
  void a_value_with_thousands_of_gzip_members_is_rejected_without_a_stack_overflow()
      throws IOException {
    byte[] member = gzip(new byte[0]);
    ByteBuffer members = ByteBuffer.allocate(30_000 * member.length);
    while (members.hasRemaining()) {
      members.put(member);
    }

    for (Query<Object, Long> value : valuesOf("")) {
      assertForgeryIsRejected(value, members.array(), "several gzip members");
    }
  }

  @Test
  void a_zstandard_value_that_would_take_more_memory_than_the_limit_is_rejected() {
    String streamHeader = "28b52ffd" + "0038";
    // Each of these blocks repeats a zero 131,072 times, so that 64 KiB expand to 2 GiB.
    String zeros = "02001000".repeat(16_383) + "03001000";
    String oneZero = "0b000000";
    Map<String, String> reasons =
        Map.of(
            streamHeader + zeros,
            "would decompress to more than",
            // A harmless frame comes first.
            streamHeader + oneZero + streamHeader + zeros,
            "follow the first frame",
            "28b52ffd" + "2000" + "010000" + streamHeader + zeros,
            "follow the first frame",
            // The header declares 2 GB.
            "28b52ffd" + "8038" + "00943577" + oneZero,
            "declares 2000000000 bytes",
            // The same with the dictionary 7, and then with the largest unsigned size.
            "28b52ffd" + "8138" + "07" + "00943577" + oneZero,
            "would decompress to more than",
            "28b52ffd" + "c138" + "07" + "ff".repeat(8) + oneZero,
            "would decompress to more than",
            // The dictionary 0 is none.
            "28b52ffd" + "0138" + "00" + zeros,
            "one valid Zstandard frame");

    for (Query<Object, Long> value : valuesOf("")) {
      reasons.forEach(
          (hex, reason) -> assertForgeryIsRejected(value, HexFormat.of().parseHex(hex), reason));
    }
  }

  @Test
  void an_applications_serializer_gets_zstandard_up_to_the_limit_and_with_its_own_dictionary() {
    var check = new SerializerInputCheck(SerializationExtension.get(SYSTEM));
    Serializer own = serializerOf(Wrapped.class);

    check.check(own, "", Zstd.compress(new byte[1 << 20]));
    check.check(own, "", HexFormat.of().parseHex("28b52ffd" + "2107" + "01" + "0b000000"));
    assertFails(
        () -> check.check(own, "", Zstd.compress(new byte[(1 << 20) + 1])), "would decompress");
  }

  @Test
  void a_zstandard_value_is_read_and_checked_where_the_jackson_serializer_knows_the_format()
      throws Exception {
    assumeTrue(
        SYSTEM.settings().config().hasPath("akka.serialization.jackson.compression.zstd-level"),
        "this version's Jackson serializer does not read Zstandard");
    byte[] nested = ("{\"other\":" + "[".repeat(100) + "]".repeat(100) + "}").getBytes(UTF_8);
    byte[] valid = "{\"text\":\"abc\"}".getBytes(UTF_8);

    assertEquals(
        new Json("abc"), readRecord(Json.class, Json.class.getName(), Zstd.compress(valid)));
    assertForgeryIsRejected(new Json(""), Zstd.compress(nested), "100 levels");
  }

  @Test
  void a_deeply_nested_value_is_rejected_even_if_it_is_compressed() throws IOException {
    byte[] nested = ("{\"other\":" + "[".repeat(100) + "]".repeat(100) + "}").getBytes(UTF_8);

    assertForgeryIsRejected(new Json(""), nested, "100 levels");
    assertForgeryIsRejected(new Json(""), gzip(nested), "100 levels");
  }

  @Test
  void cbor_references_count_with_the_length_of_what_they_refer_to() {
    // The field "x" has an array with one string of 1,000 bytes, and then references to it.
    String binary = "a16178d901009f5903e8" + "61".repeat(1_000);
    String text = "a16178d901009f7903e8" + "61".repeat(1_000);
    String reference = "d81900";
    String bigIntegerTag = "c2";

    assertReferencesAreRejected(binary, reference);
    assertReferencesAreRejected(text, reference);
    assertReferencesAreRejected(binary, bigIntegerTag + reference);
  }

  private void assertReferencesAreRejected(String first, String reference) {
    byte[] bytes = HexFormat.of().parseHex(first + reference.repeat(25_000) + "ff");
    assertForgeryIsRejected(new Cbor(""), bytes, "MiB of heap");
  }

  @Test
  void a_value_with_too_many_tokens_is_rejected_even_if_padding_lets_it_decompress()
      throws IOException {
    byte[] objects = ("{\"other\":[" + "{},".repeat(700_000) + "{}]}").getBytes(UTF_8);

    assertForgeryIsRejected(new Json(""), Arrays.copyOf(gzip(objects), 250_000), "MiB of heap");
    assertFails(
        () -> Deserializer.json(Json.class).deserialize("orders", ByteBuffer.wrap(objects)),
        "MiB of heap");
    assertFails(
        () ->
            io.tidemark.serialization.Serializer.json(int[].class)
                .serialize("orders", new int[1_400_000]),
        "MiB of heap");
  }

  @Test
  void a_full_batch_of_the_smallest_tokens_and_a_long_text_are_within_the_budget()
      throws Exception {
    byte[] zeros = HexFormat.of().parseHex("a161789f" + "00".repeat(1_052_672) + "ff");
    readRecord(Cbor.class, Cbor.class.getName(), zeros);

    Json text = new Json("a".repeat(4 << 20));
    ByteBuffer bytes = io.tidemark.serialization.Serializer.json(Json.class).serialize("a", text);
    assertEquals(text, Deserializer.json(Json.class).deserialize("a", bytes));
  }

  @Test
  void a_value_cannot_embed_bytes_for_another_serializer() {
    byte[] bomb =
        "{\"content\":{\"serId\":\"31\",\"ser\\u004danifest\":\"%s\",\"payload\":\"h9lt9n////AA\"}}"
            .formatted(Json.class.getName())
            .getBytes(UTF_8);

    assertFails(() -> readRecord(Envelope.class, Envelope.class.getName(), bomb), "serManifest");
    assertFails(() -> records.encode(new Envelope("text")), "serManifest");
  }

  @Test
  void a_made_up_class_name_is_rejected_before_a_class_loader_remembers_it() {
    for (Class<?> type : List.of(Json.class, Wrapped.class)) {
      assertFails(() -> readRecord(type, "made.Up", "{}".getBytes(UTF_8)), "does not exist");
    }
  }

  @Test
  void a_compressed_value_within_the_limit_is_read_and_a_larger_one_fails_at_the_sender()
      throws Exception {
    for (Query<Object, Long> value : valuesOf("a".repeat(500_000))) {
      Deserializer<?> deserializer = Deserializer.ofSystem(SYSTEM, value.getClass());
      assertEquals(value, deserializer.deserialize("orders", records.encode(value)));
      assertEquals(value, machine.decodeCall(machine.encodeCall(value)));
    }

    Json tooLarge = new Json("a".repeat(2 << 20));
    assertFails(() -> records.encode(tooLarge), "decompress");
    assertRejected(() -> machine.encodeCall(tooLarge), "decompress");
  }

  private static List<Query<Object, Long>> valuesOf(String text) {
    return List.of(new Json(text), new Cbor(text), new Lz4(text), new Wrapped(text));
  }

  /** Sends the bytes with the serializer and the manifest of a valid value. */
  private void assertForgeryIsRejected(Query<Object, Long> valid, byte[] bytes, String reason) {
    assertFails(() -> readRecord(valid.getClass(), valid.getClass().getName(), bytes), reason);
    Payload query = new Payload(machine.encodeCall(valid).type(), ByteBuffer.wrap(bytes));
    assertUnreadable(() -> machine.decodeCall(query), reason);
  }

  private static Object readRecord(Class<?> type, String manifest, byte[] bytes) throws Exception {
    ByteBuffer record =
        ByteBuffer.allocate(8 + manifest.length() + bytes.length)
            .putInt(serializerOf(type).identifier())
            .putInt(manifest.length())
            .put(manifest.getBytes(UTF_8))
            .put(bytes);
    return Deserializer.ofSystem(SYSTEM, type).deserialize("orders", record.flip());
  }

  private static void assertFails(Executable action, String reason) {
    String message = assertThrows(IllegalArgumentException.class, action).getMessage();
    assertTrue(message.contains(reason), message);
  }

  private static Serializer serializerOf(Class<?> type) {
    try {
      return SerializationExtension.get(SYSTEM).serializerFor(type);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(bytes);
    }
    return compressed.toByteArray();
  }
}
