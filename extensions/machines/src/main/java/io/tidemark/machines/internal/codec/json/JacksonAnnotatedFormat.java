package io.tidemark.machines.internal.codec.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import io.tidemark.internal.protocol.codec.JacksonVersion;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.serialization.internal.JsonMappers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Delegates to Jackson's {@link ObjectMapper} for an application class with annotations such as
 * {@code JsonSerialize} or {@code JsonIgnore}. Such annotations can drop data, which would make
 * replicas compute different states, so every value is read back and compared when it is written.
 */
record JacksonAnnotatedFormat(JavaType type, boolean isUntrusted) implements JsonFormat {
  /** Initializes the mappers lazily, because they load slowly and few applications need them. */
  private static final class Mappers {
    static final ObjectMapper TRUSTED =
        JsonMappers.create()
            .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .enable(com.fasterxml.jackson.databind.SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
            // This validator allows no class, so the JSON cannot choose one to instantiate.
            .setPolymorphicTypeValidator(BasicPolymorphicTypeValidator.builder().build());

    static final ObjectMapper UNTRUSTED =
        TRUSTED.copy().registerModule(CollisionCheckingDeserializer.module());
  }

  /**
   * Returns whether a class has Jackson annotations that customize its serialization or omit a
   * field.
   */
  static boolean appliesTo(Class<?> type) {
    return hasSerializerAnnotation(type)
        || TypeIntrospection.fieldsOf(type).stream()
            .anyMatch(it -> hasSerializerAnnotation(it) || it.isAnnotationPresent(JsonIgnore.class))
        || Stream.of(type.getDeclaredMethods())
            .anyMatch(
                it ->
                    it.isAnnotationPresent(JsonValue.class)
                        || it.isAnnotationPresent(JsonCreator.class));
  }

  private static boolean hasSerializerAnnotation(AnnotatedElement element) {
    return element.isAnnotationPresent(JsonSerialize.class)
        || element.isAnnotationPresent(JsonDeserialize.class)
        || element.isAnnotationPresent(JsonValue.class);
  }

  @Override
  public String sample(Sampler sampler) {
    return sampler.guessSample(type);
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    byte[] json = serialize(value);
    StructuralEquality.requireExactCopy(
        value, deserialize(json), "check its annotations for Jackson");
    out.writeRawValue(new String(json, UTF_8));
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    try (JsonGenerator copy = Mappers.TRUSTED.createGenerator(json)) {
      do {
        if (in.currentToken().isNumeric()) {
          // Copy the digits as text, because a detour through double would lose precision.
          copy.writeNumber(in.getText());
        } else {
          copy.copyCurrentEvent(in);
        }
      } while (!copy.getOutputContext().inRoot() && in.nextToken() != null);
    }
    return deserialize(json.toByteArray());
  }

  private byte[] serialize(Object value) throws IOException {
    return Mappers.TRUSTED.writerFor(type).writeValueAsBytes(value);
  }

  /** Deserializes the JSON, and detects dropped data by serializing the result and comparing. */
  private Object deserialize(byte[] json) throws IOException {
    Map<String, Integer> counts = new TreeMap<>();
    countFieldValues(json, 1, counts);
    ObjectMapper mapper = isUntrusted ? Mappers.UNTRUSTED : Mappers.TRUSTED;
    Object value;
    try (JsonParser in = JsonFormatRunner.FACTORY.createParser(json)) {
      in.setCodec(mapper);
      value = mapper.readValue(in, type);
    }
    countFieldValues(serialize(value), -1, counts);
    counts.values().removeIf(it -> it == 0);
    if (!counts.isEmpty()) {
      throw new CodecException(
          "%s differs from the given JSON%s; declare that with SchemaChange.convert",
          type.getRawClass().getSimpleName(), describeFields(json, counts.keySet()));
    }
    return value;
  }

  /** Names only fields of the class itself, because any other name can be a key of a map. */
  private String describeFields(byte[] json, Set<String> namesWithValues) throws IOException {
    if (Mappers.TRUSTED.getSerializationConfig().introspect(type).findJsonValueAccessor() != null) {
      return "";
    }
    JsonNode fields = Mappers.TRUSTED.readTree(json);
    List<String> names =
        namesWithValues.stream()
            .map(it -> it.substring(0, it.indexOf('=')))
            .filter(fields::has)
            .distinct()
            .toList();
    return names.isEmpty() ? "" : " in the fields %.200s".formatted(names);
  }

  /**
   * Adds {@code sign} to the count of each pair of field name and value in the JSON. Array
   * positions are ignored, because a set may have a different order in each JVM.
   */
  private void countFieldValues(byte[] json, int sign, Map<String, Integer> counts)
      throws IOException {
    try (JsonParser in = JsonFormatRunner.FACTORY.createParser(json)) {
      while (in.nextToken() != null) {
        if (!JacksonVersion.LIMITS_VALUES
            && (in.currentToken().isNumeric() || (isUntrusted && looksNumeric(in.getText())))) {
          ScalarFormat.checkNumberLength(in.getText());
        }
        if (isUntrusted && in.currentToken() == JsonToken.VALUE_NUMBER_FLOAT) {
          CallerValueLimits.checkDecimal(in.getDecimalValue());
        }
        if (in.currentToken() != JsonToken.FIELD_NAME) {
          counts.merge(
              Objects.toString(in.currentName(), "") + '=' + in.getText(), sign, Integer::sum);
        }
      }
    }
  }

  /**
   * Detects strings and map keys that need the length limit for numbers. Jackson may convert them
   * to numbers too, and parses up to the first invalid character.
   */
  private static boolean looksNumeric(String text) {
    String trimmed = text.trim();
    return !trimmed.isEmpty()
        && trimmed
            .chars()
            .limit(ScalarFormat.MAX_NUMBER_LENGTH)
            .allMatch(it -> Character.isDigit(it) || it == '.' || it == '-' || it == '+');
  }
}
