package io.tidemark.machines.internal.codec;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machines.internal.codec.json.JsonFormatResolver;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ObjectInstantiator;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates example JSON for one of the application's classes. {@code AmbiguousSchemaChangeCheck}
 * uses examples to test schema changes. The output is deterministic, and the number passed to the
 * constructor selects one of several examples.
 */
final class JsonSampleGenerator implements JsonFormat.Sampler {

  private static final int MAX_DEPTH = 6;
  private static final int MAX_VALUES = 500;

  /** The candidates for scalar values. Each scalar type uses those that it can parse. */
  private static final List<String> CANDIDATE_TEXTS =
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

  private final List<String> texts = new ArrayList<>(CANDIDATE_TEXTS);
  private final JsonFormatResolver formats;
  private final int sampleNumber;
  private int valueCount;
  private int depth;

  /**
   * Creates a generator for one example.
   *
   * @param constants the current and former names of the constants of enums that have changed
   */
  JsonSampleGenerator(int sampleNumber, List<String> constants, JsonFormatResolver formats) {
    this.formats = formats;
    this.sampleNumber = sampleNumber;
    texts.addAll(constants);
  }

  static Stream<String> enumConstantNames(Class<?> type) {
    return EnumConstants.constantsOf(type).keySet().stream();
  }

  @Override
  public String sampleOf(JsonFormat format) {
    valueCount++;
    depth++;
    boolean isTooLarge = depth > MAX_DEPTH || valueCount > MAX_VALUES;
    String json = isTooLarge && !(format instanceof ScalarFormat) ? "null" : format.sample(this);
    depth--;
    return json;
  }

  /**
   * Guesses the JSON of a class with a custom serializer. Such a serializer usually writes an
   * object with all fields, or just the value of the class's only field.
   */
  @Override
  public String guessSample(JavaType type) {
    List<Field> fields = TypeIntrospection.fieldsOf(type.getRawClass());
    try {
      if (fields.size() == 1 && sampleNumber % 2 == 0) {
        return sampleOf(
            formats.forDeclaredType(TypeIntrospection.fieldTypeOf(fields.get(0), type)));
      }
      return fields.stream()
          .map(
              it ->
                  "\"%s\":%s"
                      .formatted(
                          ObjectInstantiator.jsonNameOf(it, it.getName()),
                          sampleOf(
                              formats.forDeclaredType(TypeIntrospection.fieldTypeOf(it, type)))))
          .collect(Collectors.joining(",", "{", "}"));
    } catch (CodecException e) {
      // A field has a type that only the custom serializer can write.
      return "null";
    }
  }

  /**
   * Picks one of the choices. The pick varies from field to field, so that a sample reveals swapped
   * fields.
   */
  @Override
  public Optional<String> pickOne(Stream<String> choices) {
    List<String> candidates = choices.toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    int index = (sampleNumber + valueCount) % candidates.size();
    return Optional.of(candidates.get(index));
  }

  @Override
  public Stream<String> candidateTextsFor(Class<?> type) {
    return Stream.concat(texts.stream(), enumConstantNames(type)).distinct();
  }
}
