package io.tidemark.serialization.internal;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import com.fasterxml.jackson.module.paramnames.ParameterNamesModule;
import io.tidemark.internal.text.RejectedValueException;

/**
 * Has the Jackson settings that {@link ExactJson} shares with the format of state machine classes
 * with Jackson annotations. The mappers include private fields, write times as text, and ignore
 * unknown properties, so that a consumer can read records from a newer producer. State machines
 * compare their stored JSON with what they would write, so these settings must not change.
 */
public final class JsonMappers {
  private JsonMappers() {}

  public static ObjectMapper create() {
    ObjectMapper mapper =
        JsonMapper.builder()
            .addModules(new ParameterNamesModule(), new Jdk8Module(), new JavaTimeModule())
            .addModule(new SimpleModule().setSerializerModifier(new RejectScalaLibrary()))
            // By default, Jackson leaves out a private field without a getter, and reports nothing.
            .visibility(PropertyAccessor.FIELD, Visibility.ANY)
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            // A reader must accept properties that a newer writer has added.
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();
    ScalaSupport.FOUND.ifPresent(scala -> scala.addTo(mapper));
    return mapper;
  }

  /** Returns whether the mapper writes the subtype's name with each value of this type. */
  public static boolean isPolymorphic(Class<?> type, ObjectMapper mapper) {
    try {
      return mapper.getSerializerProviderInstance().findTypeSerializer(mapper.constructType(type))
          != null;
    } catch (JsonMappingException e) {
      throw new IllegalArgumentException("Jackson cannot write " + type.getName(), e);
    }
  }

  static boolean isFromJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  /**
   * Rejects Scala's options and collections if Scala support is missing, because the mapper would
   * write them in a form that it cannot read back.
   */
  private static final class RejectScalaLibrary extends BeanSerializerModifier {
    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
      String name = bean.getBeanClass().getName();
      if (name.startsWith("scala.") && ScalaSupport.FOUND.isEmpty()) {
        throw new RejectedValueException(
            name
                + " needs Jackson's Scala module. Add the dependency tidemark-scaladsl_2.13"
                + " (or _3), or register"
                + " DefaultScalaModule in an ObjectMapper for Serializer.json and Deserializer.json");
      }
      return serializer;
    }
  }
}
