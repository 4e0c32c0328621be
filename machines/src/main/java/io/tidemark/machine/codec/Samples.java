package io.tidemark.machine.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Invents the JSON of one stored value. The same number gives the same one. */
final class Samples implements Format.Sampler {
  private static final int MAX_DEPTH = 6;
  private static final int MAX_VALUES = 500;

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
  private final Formats formats;
  private final int number;
  private int values;
  private int depth;

  /**
   * @param constants the names that changed enums have had
   */
  Samples(int number, List<String> constants, Formats formats) {
    this.formats = formats;
    this.number = number;
    texts.addAll(constants);
  }

  static Stream<String> constantsOf(Class<?> type) {
    return Enums.constantsOf(type).keySet().stream();
  }

  @Override
  public String of(Format format) {
    values++;
    depth++;
    boolean isTooLarge = depth > MAX_DEPTH || values > MAX_VALUES;
    String json = isTooLarge && !(format instanceof Scalar) ? "null" : format.sample(this);
    depth--;
    return json;
  }

  /** A serializer of the application usually writes all fields, or the value of the only one. */
  @Override
  public String guess(JavaType type) {
    List<Field> fields = Types.fieldsOf(type.getRawClass());
    try {
      return fields.size() == 1 && number % 2 == 0
          ? of(formats.of(Types.typeOf(fields.get(0), type)))
          : fields.stream()
              .map(
                  it ->
                      "\"%s\":%s"
                          .formatted(
                              Creator.nameOf(it, it.getName()),
                              of(formats.of(Types.typeOf(it, type)))))
              .collect(Collectors.joining(",", "{", "}"));
    } catch (Refusal onlyThatSerializerCan) {
      return "null";
    }
  }

  /** Neighbours get different choices. */
  @Override
  public Optional<String> oneOf(Stream<String> choices) {
    List<String> all = choices.toList();
    return all.isEmpty() ? Optional.empty() : Optional.of(all.get((number + values) % all.size()));
  }

  @Override
  public Stream<String> textsFor(Class<?> type) {
    return Stream.concat(texts.stream(), constantsOf(type)).distinct();
  }
}
