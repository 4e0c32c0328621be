package io.tidemark.serialization;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.Seeds;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Generates and compiles random types, and checks that each round-trips or is refused. */
class JsonPropertiesTest {
  private static final int TYPES = Integer.getInteger("tidemark.json.types", 40);
  private static final int VALUES_PER_TYPE = 3;

  /** A type as source code, with a generator of expressions that have this type. */
  private record Type(String name, Supplier<String> values) {}

  private final long seed = Seeds.fromProperty("tidemark.json.seed");
  private final Random random = new Random(seed);
  private final List<String> declarations = new ArrayList<>();
  private int names;

  /** Whether the type that is being generated has a part that JSON cannot restore. */
  private boolean isLossy;

  @Test
  void a_generated_type_returns_what_was_written_or_is_refused(@TempDir Path folder)
      throws Exception {
    System.out.println("-Dtidemark.json.seed=" + seed);
    List<Boolean> lossy = new ArrayList<>();
    for (int i = 0; i < TYPES; i++) {
      isLossy = false;
      Type root = random.nextBoolean() ? sealed(3) : record(3, "");
      lossy.add(isLossy);
      declarations.add(
          "public static Object[] sample%s() { return new Object[] {%s.class, %s}; }"
              .formatted(i, root.name(), repeat(VALUES_PER_TYPE, root.values())));
    }

    try (URLClassLoader loader = compile(folder)) {
      for (int i = 0; i < TYPES; i++) {
        Object[] sample = (Object[]) loader.loadClass("Types").getMethod("sample" + i).invoke(null);
        Class<?> type = (Class<?>) sample[0];
        if (lossy.get(i)) {
          String message =
              assertThrows(IllegalArgumentException.class, () -> Serializer.json(type))
                  .getMessage();
          assertTrue(message.contains(" at " + type.getSimpleName()), message);
        } else {
          assertRoundTrips(type, List.of(sample).subList(1, sample.length));
        }
      }
    }
  }

  private static <T> void assertRoundTrips(Class<T> type, List<Object> values) throws Exception {
    for (Object value : values) {
      ByteBuffer json = Serializer.json(type).serialize("t", type.cast(value));
      String text = StandardCharsets.UTF_8.decode(json.duplicate()).toString();
      assertEquals(value, Deserializer.json(type).deserialize("t", json), text);
    }
  }

  private URLClassLoader compile(Path folder) throws Exception {
    Path source = folder.resolve("Types.java");
    Files.writeString(
        source,
        """
        import java.math.*;
        import java.time.*;
        import java.util.*;
        public class Types {
          record Box<T>(T value) {}
          sealed interface Tree<T> {}
          record Leaf<T>(T value) implements Tree<T> {}
          record Fork<T>(List<Tree<T>> children) implements Tree<T> {}
          %s
        }
        """
            .formatted(String.join("\n", declarations)));
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, "-proc:none", "-cp", folder.toString(), source.toString()));
    return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
  }

  private Type any(int depth) {
    if (depth == 0) {
      return scalar();
    }
    return switch (random.nextInt(10)) {
      case 0 -> record(depth - 1, "");
      case 1, 2 -> sealed(depth - 1);
      case 3 -> generic("List<%s>", any(depth - 1), "List.<%s>of(%s, %s)", "List.<%s>of()");
      case 4 -> generic("Set<%s>", any(depth - 1), "Set.<%s>of(%s)");
      case 5 -> map(any(depth - 1));
      case 6 -> optional(any(depth - 1));
      case 7 -> generic("Box<%s>", any(depth - 1), "new Box<%s>(%s)");
      case 8 ->
          generic(
              "Tree<%s>",
              any(depth - 1),
              "new Leaf<%s>(%s)",
              "new Fork<%1$s>(List.<Tree<%1$s>>of(new Leaf<%1$s>(%2$s)))");
      default -> scalar();
    };
  }

  /** Each template gets the argument's type, and two of its values. */
  private Type generic(String name, Type argument, String... templates) {
    return new Type(
        name.formatted(argument.name()),
        () ->
            pick(List.of(templates))
                .formatted(argument.name(), argument.values().get(), argument.values().get()));
  }

  private Type optional(Type content) {
    isLossy |= content.name().startsWith("Optional<");
    return generic("Optional<%s>", content, "Optional.<%s>of(%s)", "Optional.<%s>empty()");
  }

  private Type map(Type value) {
    Type key =
        pick(
            List.of(
                oneOf("String", "\"\"", "\"@type\""),
                oneOf("Long", "-1L"),
                oneOf("DayOfWeek", "DayOfWeek.MONDAY"),
                oneOf("LocalDate", "LocalDate.of(2027, 1, 8)"),
                oneOf("OffsetDateTime", "OffsetDateTime.parse(\"2027-01-08T00:30+02:00\")"),
                oneOf(
                    "ZonedDateTime",
                    "ZonedDateTime.parse(\"2027-01-08T00:45+01:00[Europe/Berlin]\")"),
                oneOf("UUID", "new UUID(1, 2)")));
    String arguments = "<%s, %s>".formatted(key.name(), value.name());
    return new Type(
        "Map" + arguments,
        () -> "Map.%sof(%s, %s)".formatted(arguments, key.values().get(), value.values().get()));
  }

  private Type record(int depth, String supertypes) {
    String name = "R" + names++;
    List<Type> fields =
        IntStream.range(0, random.nextInt(4))
            .mapToObj(_ -> random.nextInt(4) == 0 ? primitive() : any(depth))
            .toList();
    declarations.add(
        "record %s(%s) %s {}"
            .formatted(
                name,
                IntStream.range(0, fields.size())
                    .mapToObj(i -> fields.get(i).name() + " field" + i)
                    .collect(Collectors.joining(", ")),
                supertypes));
    return new Type(
        name,
        () ->
            fields.stream()
                .map(it -> it.values().get())
                .collect(Collectors.joining(", ", "new " + name + "(", ")")));
  }

  private Type sealed(int depth) {
    String name = "S" + names++;
    String middle = name + "Middle";
    declarations.add(
        "sealed interface %1$s {} sealed interface %2$s extends %1$s {} record %1$sLink(%1$s next) implements %1$s {}"
            .formatted(name, middle));
    List<Type> cases =
        List.of(record(depth, "implements " + name), record(depth, "implements " + middle));
    return new Type(
        name,
        () -> {
          String value = pick(cases).values().get();
          return random.nextInt(4) == 0 ? "new %sLink(%s)".formatted(name, value) : value;
        });
  }

  private Type primitive() {
    return pick(
        List.of(
            oneOf("int", "0", "Integer.MIN_VALUE"),
            oneOf("byte", "(byte) -128"),
            oneOf("char", "'x'", "(char) 0"),
            oneOf("boolean", "true", "false"),
            oneOf("float", "0.1f", "Float.NEGATIVE_INFINITY"),
            oneOf("double", "-0.0", "Double.NaN", "Double.MAX_VALUE")));
  }

  private Type scalar() {
    if (random.nextInt(40) == 0) {
      isLossy = true;
      return pick(
          List.of(
              oneOf("Object", "5L"), oneOf("Number", "5L"), oneOf("Comparable<String>", "\"\"")));
    }
    return pick(
        List.of(
            oneOf("String", "\"\"", "\"null\"", "\"tea \\u2615\""),
            oneOf("Long", "5L", "Long.MAX_VALUE"),
            oneOf("Double", "2.0", "Double.MIN_VALUE"),
            oneOf(
                "BigDecimal",
                "new BigDecimal(\"0.10\")",
                "new BigDecimal(\"1.00000000000000000001\")"),
            oneOf("DayOfWeek", "DayOfWeek.FRIDAY"),
            oneOf("Duration", "Duration.ofNanos(-1)"),
            oneOf("Instant", "Instant.ofEpochSecond(1, 1)"),
            oneOf("LocalDateTime", "LocalDateTime.of(2027, 1, 8, 0, 0)"),
            oneOf("OffsetTime", "OffsetTime.parse(\"00:30-03:30\")"),
            oneOf("OffsetDateTime", "OffsetDateTime.parse(\"2027-01-08T00:30+02:00\")"),
            oneOf(
                "ZonedDateTime",
                "ZonedDateTime.parse(\"2027-01-08T00:45+01:00[Europe/Berlin]\")",
                "ZonedDateTime.parse(\"2027-01-08T00:45Z\")",
                "ZonedDateTime.parse(\"2027-01-08T00:45Z[UTC]\")")));
  }

  private Type oneOf(String name, String... values) {
    return new Type(name, () -> pick(List.of(values)));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String repeat(int count, Supplier<String> values) {
    return IntStream.range(0, count).mapToObj(_ -> values.get()).collect(Collectors.joining(", "));
  }
}
