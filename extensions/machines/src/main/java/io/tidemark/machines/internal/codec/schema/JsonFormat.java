package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the JSON for one of an application's types in one schema version.
 * Implementations are thread-safe.
 *
 * <p>Invariant: no information is lost silently, because replicas would then compute different
 * states. {@link #write} throws unless reading would return the same value, and {@link #read}
 * throws on JSON that it does not fully understand.
 */
public interface JsonFormat {
  /** Supplies the values from which example JSON is built. */
  interface Sampler {
    /** Returns example JSON for a nested value, such as a field or an element. */
    String sampleOf(JsonFormat format);

    /** Guesses example JSON for a class that has its own serializer. */
    String guessSample(JavaType type);

    /**
     * Returns candidate strings, of which the caller must select those that are valid for the
     * class.
     */
    Stream<String> candidateTextsFor(Class<?> type);

    /** Picks one of the choices, or returns empty if there are none. */
    Optional<String> pickOne(Stream<String> choices);
  }

  void write(Object value, JsonGenerator out) throws IOException;

  /** Reads a value. The parser must be at the value's first token, and is left at its last. */
  Object read(JsonParser in) throws IOException;

  /** Returns example JSON, which the application's constructors may still reject. */
  default String sample(Sampler sampler) {
    return "null";
  }

  default void writeNullable(@Nullable Object value, JsonGenerator out) throws IOException {
    if (value == null) {
      out.writeNull();
    } else {
      write(value, out);
    }
  }

  default @Nullable Object readNullable(JsonParser in) throws IOException {
    return in.currentToken() == JsonToken.VALUE_NULL ? null : read(in);
  }

  /** Throws unless the parser is at the given token. The error names the declared type. */
  static void expect(JsonToken token, JsonParser in, Class<?> declared) throws IOException {
    if (in.currentToken() != token) {
      throw CodecException.typeMismatch(declared);
    }
  }

  /** Advances the parser, and throws unless it is then at the given token. */
  static void expectNext(JsonToken token, JsonParser in, Class<?> declared) throws IOException {
    in.nextToken();
    expect(token, in, declared);
  }
}
