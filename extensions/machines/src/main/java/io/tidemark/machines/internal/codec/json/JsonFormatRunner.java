package io.tidemark.machines.internal.codec.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.tidemark.internal.protocol.codec.JacksonVersion;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Converts a value to or from JSON bytes by running a {@link JsonFormat} on a Jackson generator or
 * parser. Creating these costs more than processing a typical small command or event, so each
 * thread reuses one of each.
 */
public final class JsonFormatRunner {
  /**
   * Reads strings and names of any length, because everything that was written must be readable.
   * Its parsers keep no table of field names: the keys of maps come from callers, who could fill
   * that table with long or colliding names.
   */
  public static final JsonFactory FACTORY =
      withoutLengthLimits()
          .rootValueSeparator((String) null)
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .build();

  /**
   * Parsers and generators are replaced after this many bytes, which bounds their buffers and the
   * parser's table of field names.
   */
  private static final int MAX_REUSED_BYTES = 64 << 10;

  private static final ThreadLocal<JsonFormatRunner> PER_THREAD =
      ThreadLocal.withInitial(JsonFormatRunner::new);

  // Each is null while it is in use, because a format or a constructor may call this class again.
  private @Nullable ReusableJsonParser parser;
  private @Nullable JsonGenerator generator;
  private long writtenBytes;

  private JsonFormatRunner() {}

  private static JsonFactoryBuilder withoutLengthLimits() {
    JsonFactoryBuilder factory = new JsonFactoryBuilder();
    if (JacksonVersion.LIMITS_VALUES) {
      var limits = StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE);
      if (JacksonVersion.LIMITS_STRUCTURE) {
        limits.maxNameLength(Integer.MAX_VALUE);
      }
      factory.streamReadConstraints(limits.build());
    }
    return factory;
  }

  private static JsonGenerator newGenerator() throws IOException {
    JsonGenerator generator = FACTORY.createGenerator(new ByteArrayBuilder());
    return JacksonVersion.LIMITS_STRUCTURE ? generator : new DepthLimitedGenerator(generator);
  }

  /** Serializes a value to JSON in UTF-8. */
  public static byte[] write(JsonFormat format, Object value) throws IOException {
    JsonFormatRunner runner = PER_THREAD.get();
    JsonGenerator out = runner.generator == null ? newGenerator() : runner.generator;
    runner.generator = null;
    boolean isReusable = false;
    try {
      format.write(value, out);
      out.flush();
      ByteArrayBuilder target = (ByteArrayBuilder) out.getOutputTarget();
      byte[] json = target.toByteArray();
      target.reset();
      runner.writtenBytes += json.length;
      isReusable = runner.writtenBytes < MAX_REUSED_BYTES;
      return json;
    } finally {
      if (isReusable) {
        runner.generator = out;
      } else {
        runner.writtenBytes = 0;
        out.close();
      }
    }
  }

  /**
   * Deserializes a value without changing the buffer's position. Throws unless the bytes are
   * exactly one JSON value.
   */
  public static Object read(JsonFormat format, ByteBuffer json) throws IOException {
    if (json.remaining() >= MAX_REUSED_BYTES) {
      return readLarge(format, json);
    }
    JsonFormatRunner runner = PER_THREAD.get();
    ReusableJsonParser in = runner.parser == null ? newReusableParser() : runner.parser;
    runner.parser = null;
    boolean isReusable = false;
    try {
      Object value = in.read(format, json);
      isReusable = in.parsedBytes() < MAX_REUSED_BYTES;
      return value;
    } finally {
      if (isReusable) {
        runner.parser = in;
      } else {
        in.close();
      }
    }
  }

  /**
   * Creates a parser with a factory of its own. Jackson's fastest parser needs a table of field
   * names in its factory, which is thus discarded together with the parser and stays small.
   */
  private static ReusableJsonParser newReusableParser() throws IOException {
    return new ReusableJsonParser(
        FACTORY.rebuild().enable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build());
  }

  /**
   * Deserializes a large value with a temporary parser, so that no thread keeps its large buffers.
   */
  private static Object readLarge(JsonFormat format, ByteBuffer json) throws IOException {
    Reader text =
        new InputStreamReader(
            new ByteBufferBackedInputStream(json.duplicate()), UTF_8.newDecoder());
    try (JsonParser in = FACTORY.createParser(text)) {
      Object value = in.nextToken() == null ? null : format.read(in);
      if (value == null || in.nextToken() != null) {
        throw new CodecException("the bytes are not one value of JSON");
      }
      return value;
    }
  }

  /**
   * Returns whether the format accepts the JSON, but reads something other than {@code value} from
   * it.
   */
  public static boolean misreads(JsonFormat format, String json, Object value) {
    Object actual = tryRead(format, json);
    return actual != null && !StructuralEquality.same(value, actual);
  }

  /** Deserializes a value, or returns null if the format rejects the JSON. */
  public static @Nullable Object tryRead(JsonFormat format, String json) {
    try (JsonParser in = FACTORY.createParser(json)) {
      in.nextToken();
      return format.read(in);
    } catch (IOException | RuntimeException e) {
      return null;
    }
  }
}
