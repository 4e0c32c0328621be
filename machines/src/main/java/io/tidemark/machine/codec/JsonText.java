package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/** Runs a format on one whole value. */
final class JsonText {
  /** All that was written must be readable, and the keys of maps are the application's data. */
  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private JsonText() {}

  static byte[] write(Format format, Object value) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(0);
    try (JsonGenerator out = FACTORY.createGenerator(bytes)) {
      format.write(value, out);
    }
    return bytes.toByteArray();
  }

  static boolean misreads(Format format, String json, Object value) {
    Object read = tryRead(format, json);
    return read != null && !Values.same(value, read);
  }

  /** Returns null for JSON that the format refuses. */
  static Object tryRead(Format format, String json) {
    try (JsonParser in = FACTORY.createParser(json)) {
      in.nextToken();
      return format.read(in);
    } catch (IOException | RuntimeException e) {
      return null;
    }
  }
}
