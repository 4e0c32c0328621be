package io.tidemark.machines.internal.codec.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A thread's parser and generator carry nothing from one value to the next. */
class JsonFormatRunnerTest {
  private static final JsonFormatResolver FORMATS =
      new JsonFormatResolver(
          SchemaHistory.NONE,
          PolymorphicFormat.UndeclaredClasses.STANDARD,
          JsonFormatRunnerTest.class.getClassLoader());
  private static final byte[] DAMAGE = "{}[]\",:\\ \n\r1-.etn\0é".getBytes(UTF_8);

  record Order(String note, List<Long> prices, Map<String, Boolean> flags, Object more) {}

  record Reentrant(String text, long after) {
    Reentrant {
      assertEquals(text, copyOf(text));
    }
  }

  @Test
  void a_reused_parser_accepts_and_rejects_the_same_input_as_a_new_parser() throws IOException {
    long seed = Seeds.fromProperty("tidemark.values.seed");
    System.out.println("JsonFormatRunnerTest: seed " + seed);
    Random random = new Random(seed);
    for (int i = 0; i < 3_000; i++) {
      Object value = valueOf(random);
      JsonFormat format = FORMATS.forClass(value.getClass());
      byte[] json = JsonFormatRunner.write(format, value);
      assertEquals(value, readReused(format, json));

      byte[] damaged = Arrays.copyOf(json, Math.max(1, json.length + random.nextInt(-1, 3)));
      Arrays.fill(damaged, Math.min(json.length, damaged.length), damaged.length, (byte) ' ');
      damaged[Math.max(0, damaged.length - 1 - random.nextInt(1 << random.nextInt(7)))] =
          DAMAGE[random.nextInt(DAMAGE.length)];
      assertEquals(
          readNew(format, damaged), readReused(format, damaged), () -> new String(damaged, UTF_8));
    }
  }

  @Test
  void a_failed_serialization_does_not_corrupt_the_next_serialization() {
    assertThrows(
        CodecException.class, () -> copyOf(new Order("a", List.of(), Map.of(), new Random(1))));

    assertEquals(7L, copyOf(7L));
  }

  @Test
  void serialization_is_reentrant_from_the_constructor_of_a_value_being_deserialized() {
    record Outer(Reentrant first, long last) {}
    Outer value = new Outer(new Reentrant("a", 1), 2);

    assertEquals(value, copyOf(value));
  }

  record Link(Link next) {}

  record Amount(BigInteger value) {
    @JsonValue
    @Override
    public BigInteger value() {
      return value;
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Amount {}
  }

  @Test
  void a_value_that_exceeds_the_maximum_nesting_depth_is_rejected() {
    Link chain = null;
    for (int i = 0; i < 1_001; i++) {
      chain = new Link(chain);
    }
    Link tooDeep = chain;

    assertThatThrownBy(() -> copyOf(tooDeep)).hasMessageContaining("nesting depth");
  }

  @Test
  void a_number_with_more_than_1000_digits_is_rejected() {
    for (Class<?> type : List.of(Long.class, BigInteger.class, Amount.class)) {
      assertNotNull(readReused(FORMATS.forClass(type), "99".getBytes(UTF_8)));
      assertNull(readReused(FORMATS.forClass(type), "9".repeat(1_001).getBytes(UTF_8)));
    }
  }

  /** Some values end near the end of the parser's buffer, which has 8,000 bytes. */
  private static Object valueOf(Random random) {
    String text = "é" + "x".repeat(random.nextInt(4) == 0 ? random.nextInt(7_900, 8_010) : 1);
    return switch (random.nextInt(6)) {
      case 0 -> random.nextLong() >> random.nextInt(64);
      case 1 -> random.nextBoolean();
      case 2 -> random.nextDouble();
      case 3 -> text;
      default ->
          new Order(text, List.of(random.nextLong()), Map.of("k" + random.nextInt(), true), null);
    };
  }

  private static Object copyOf(Object value) {
    JsonFormat format = FORMATS.forClass(value.getClass());
    try {
      return JsonFormatRunner.read(format, ByteBuffer.wrap(JsonFormatRunner.write(format, value)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Object readReused(JsonFormat format, byte[] json) {
    try {
      return JsonFormatRunner.read(format, ByteBuffer.wrap(json));
    } catch (IOException | CodecException e) {
      return null;
    }
  }

  private static Object readNew(JsonFormat format, byte[] json) {
    // The spaces keep Jackson from taking a zero byte for a sign of UTF-16.
    byte[] padded =
        ByteBuffer.allocate(4 + json.length).put("    ".getBytes(UTF_8)).put(json).array();
    try (JsonParser in =
        JsonFormatRunner.FACTORY
            .rebuild()
            .enable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build()
            .createParser(padded)) {
      Object value = in.nextToken() == null ? null : format.read(in);
      return in.nextToken() == null ? value : null;
    } catch (IOException | CodecException e) {
      return null;
    }
  }
}
