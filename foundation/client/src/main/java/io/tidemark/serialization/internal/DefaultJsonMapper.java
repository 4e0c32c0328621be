package io.tidemark.serialization.internal;

import com.fasterxml.jackson.databind.ObjectMapper;

/** The default JSON mapper, for applications that do not provide one. */
public final class DefaultJsonMapper {
  public static final ObjectMapper MAPPER = JsonMappers.create();

  private DefaultJsonMapper() {}
}
