package io.tidemark.machine.internal.codec.schema;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads and writes the JSON for one of an application's types in one schema version.
 * Implementations are thread-safe.
 *
 * <p>Invariant: no information is lost silently, because replicas would then compute different
 * states. {@link #write} throws unless reading would return the same value, and {@link #read}
 * throws on JSON that it does not fully understand.
 */
public interface JsonFormat {
  /** Invents the parts of a sample. */
  interface Sampler {
    String of(JsonFormat part);

    /** For a class with a serializer of its own. */
    String guess(JavaType type);

    /** Some of them may be values of that class. */
    Stream<String> textsFor(Class<?> type);

    Optional<String> oneOf(Stream<String> choices);
  }

  void write(Object value, JsonGenerator out) throws IOException;

  /** Begins at the value's first token, and ends at its last one. */
  Object read(JsonParser in) throws IOException;

  /** Returns example JSON, which the application's constructors may still reject. */
  default String sample(Sampler samples) {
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
      throw CodecException.changedType(in.getText(), declared);
    }
  }

  static void expectNext(JsonToken token, JsonParser in, Class<?> declared) throws IOException {
    in.nextToken();
    expect(token, in, declared);
  }
}
