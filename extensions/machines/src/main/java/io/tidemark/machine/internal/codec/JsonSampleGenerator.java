package io.tidemark.machine.internal.codec;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.codec.json.JsonFormatResolver;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.EnumConstants;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates example JSON for one of the application's classes. {@code AmbiguousSchemaChangeCheck}
 * uses examples to test schema changes, and operators get them as templates for commands. The
 * output is deterministic, and the number passed to the constructor selects one of several
 * examples.
 */
final class JsonSampleGenerator implements JsonFormat.Sampler {
  /** The sample number for an operator's template, which always takes the first choice. */
  private static final int TEMPLATE = -1;

  private static final int MAX_DEPTH = 6;
  private static final int MAX_VALUES = 500;

  /** The candidates for scalar values. Each scalar type uses those that it can parse. */
  private static final List<String> TEXTS =
      List.of(
          "7",
          "1200",
          "0",
          "-3",
          "2.5",
          "true",
          "false",
          " aB ",
          "EUR",
          "de",
          "PT7S",
          "P7D",
          "+01:00",
          "10:15",
          "2001-02",
          "2001-02-03",
          "2001-02-03T10:15",
          "2001-02-03T10:15:30Z",
          "00000000-0000-0000-0000-000000000007");

  private final List<String> texts = new ArrayList<>(TEXTS);
  private final JsonFormatResolver formats;
  private final int number;
  private int values;
  private int depth;

  /**
   * Creates a generator for one example.
   *
   * @param constants the current and former names of the constants of enums that have changed
   */
  JsonSampleGenerator(int number, List<String> constants, JsonFormatResolver formats) {
    this.formats = formats;
    this.number = number;
    texts.addAll(constants);
  }

  /** Returns JSON for a person to fill in, with empty strings and zeros where the types allow. */
  static String templateOf(JsonFormat format, JsonFormatResolver formats) {
    JsonSampleGenerator generator = new JsonSampleGenerator(TEMPLATE, List.of(), formats);
    generator.texts.addAll(0, List.of("", "false", "0"));
    return generator.of(format);
  }

  static Stream<String> constantsOf(Class<?> type) {
    return EnumConstants.constantsOf(type).keySet().stream();
  }

  @Override
  public String of(JsonFormat format) {
    values++;
    depth++;
    boolean isTooLarge = depth > MAX_DEPTH || values > MAX_VALUES;
    String json = isTooLarge && !(format instanceof ScalarFormat) ? "null" : format.sample(this);
    depth--;
    return json;
  }

  /**
   * Guesses the JSON of a class with a custom serializer. Such a serializer usually writes an
   * object with all fields, or just the value of the class's only field.
   */
  @Override
  public String guess(JavaType type) {
    List<Field> fields = TypeIntrospection.fieldsOf(type.getRawClass());
    try {
      if (fields.size() == 1 && number % 2 == 0) {
return of(formats.of(TypeIntrospection.typeOf(fields.get(0), type)));
}
return fields.stream()
              .map(
                  it ->
                      "\"%s\":%s"
                          .formatted(
                              ObjectInstantiator.nameOf(it, it.getName()),
                              of(formats.of(TypeIntrospection.typeOf(it, type)))))
              .collect(Collectors.joining(",", "{", "}"));
    } catch (CodecException e) {
// A field has a type that only the custom serializer can write.
      return "null";
    }
  }

  /** Picks one of the choices. The pick varies from field to field, so that a sample reveals swapped fields. */
  @Override
  public Optional<String> oneOf(Stream<String> choices) {
    List<String> all = choices.toList();
    if (all.isEmpty()) { return Optional.empty(); }
int index = number == TEMPLATE ? 0 : (number + values) % all.size();
return Optional.of(all.get(index));
  }

  @Override
  public Stream<String> textsFor(Class<?> type) {
    return Stream.concat(texts.stream(), constantsOf(type)).distinct();
  }
}
