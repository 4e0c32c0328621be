package io.tidemark.serialization.internal;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.module.SimpleKeyDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.function.Consumer;

/**
 * The JSON format of keys and values for applications that do not provide a mapper. It is Jackson
 * without the defaults that change or drop data in silence.
 *
 * <p>Invariant: a value is read as it was written, or its type, its write or its read fails. Only
 * fields that either side's class lacks are exempt, so that a class can gain fields.
 */
public final class ExactJson {
  private static final ObjectMapper MAPPER = createMapper();

  /** Jackson 2.13 writes the zone of a map's key, but cannot read it. */
  private static final class ZonedKeyDeserializer extends KeyDeserializer {
    @Override
    public Object deserializeKey(String key, DeserializationContext context) {
      return ZonedDateTime.parse(key);
    }
  }

  private ExactJson() {}

  private static ObjectMapper createMapper() {
    ObjectMapper mapper = JsonMappers.create();
    mapper
        .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
        .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID);
    for (LogicalType type : List.of(LogicalType.Integer, LogicalType.Float, LogicalType.Boolean)) {
      mapper
          .coercionConfigFor(type)
          .setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail);
    }
    mapper
        .coercionConfigFor(LogicalType.Boolean)
        .setCoercion(CoercionInputShape.Integer, CoercionAction.Fail);
    return mapper.registerModule(
        new SimpleModule("tidemark-exact-json") {
          @Override
          public void setupModule(SetupContext context) {
            context.addKeyDeserializers(
                new SimpleKeyDeserializers()
                    .addDeserializer(ZonedDateTime.class, new ZonedKeyDeserializer()));
            context.appendAnnotationIntrospector(new SealedTypeNames());
            context.addBeanSerializerModifier(new SubclassCheck());
            context.addBeanDeserializerModifier(new ExactScalars());
            context.addBeanDeserializerModifier(new GetterOnlyProperties());
            context.addBeanDeserializerModifier(
                new RenamedFieldCheck(mapper::getSerializationConfig));
          }
        });
  }

  /**
   * Returns the mapper for writing a type.
   *
   * @throws IllegalArgumentException if a value of the type might not be read as it was written
   */
  public static ObjectMapper mapperForWriting(Class<?> type) {
    JsonTypeCheck.requireRoundTrip(MAPPER, type);
    return MAPPER;
  }

  /**
   * Returns the mapper for reading a type.
   *
   * @throws IllegalArgumentException if the type cannot be read, or is meant for Jackson 3
   */
  public static ObjectMapper mapperForReading(Class<?> type) {
    JsonTypeCheck.requireReadable(MAPPER, type);
    return MAPPER;
  }

  /** Returns a check that does for a whole key or value what {@link SubclassCheck} does in it. */
  public static Consumer<Object> subclassCheckFor(Class<?> type) {
    boolean isNeeded = losesSubclasses(type);
    return value -> {
      if (isNeeded && value.getClass() != type) {
        throw SealedTypeNames.undeclaredSubclass(value.getClass(), type);
      }
    };
  }

  private static boolean losesSubclasses(Class<?> type) {
    try {
      return MAPPER.constructType(type).isConcrete()
          && !JsonMappers.isPolymorphic(type, MAPPER)
          && MAPPER.getSerializerProviderInstance().findValueSerializer(type)
              instanceof BeanSerializerBase;
    } catch (JsonMappingException e) {
      throw new IllegalArgumentException("Jackson cannot write " + type.getName(), e);
    }
  }
}
