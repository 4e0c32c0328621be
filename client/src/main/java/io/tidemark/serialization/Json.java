package io.tidemark.serialization;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.serialization.internal.JsonMappers;

/** The default JSON mapper, for applications that do not provide one. */
final class Json {
  static final ObjectMapper MAPPER = JsonMappers.create();

  private Json() {}

  /** Whether the mapper writes the subtype's name with each value of this type. */
  static boolean isPolymorphic(Class<?> type, ObjectMapper mapper) {
    try {
      return mapper.getSerializerProviderInstance().findTypeSerializer(mapper.constructType(type))
          != null;
    } catch (JsonMappingException e) {
      throw new IllegalArgumentException("Jackson cannot write " + type.getName(), e);
    }
  }
}
