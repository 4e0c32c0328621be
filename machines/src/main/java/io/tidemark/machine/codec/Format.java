package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;

/**
 * The JSON of one declared type in one version. Thread-safe.
 *
 * <p>Invariant: {@link #write} throws unless {@link #read} would return the same value. And that
 * throws unless it has understood each token.
 */
interface Format {
  void write(Object value, JsonGenerator out) throws IOException;

  /** Begins at the value's first token, and ends at its last one. */
  Object read(JsonParser in) throws IOException;

  /** JSON that it probably reads. */
  default String sample(Samples samples) {
    return "null";
  }

  default void writeNullable(Object value, JsonGenerator out) throws IOException {
    if (value == null) {
      out.writeNull();
    } else {
      write(value, out);
    }
  }

  default Object readNullable(JsonParser in) throws IOException {
    return in.currentToken() == JsonToken.VALUE_NULL ? null : read(in);
  }

  static void expect(JsonToken token, JsonParser in, Class<?> declared) throws IOException {
    if (in.currentToken() != token) {
      throw Refusal.changedType(in.getText(), declared);
    }
  }

  static void expectNext(JsonToken token, JsonParser in, Class<?> declared) throws IOException {
    in.nextToken();
    expect(token, in, declared);
  }
}
