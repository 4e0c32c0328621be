package io.tidemark.serialization;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.serialization.internal.JsonMappers;

/** The default JSON mapper, for applications that do not provide one. */
final class Json {
  static final ObjectMapper MAPPER = JsonMappers.create();

  private Json() {}
}
