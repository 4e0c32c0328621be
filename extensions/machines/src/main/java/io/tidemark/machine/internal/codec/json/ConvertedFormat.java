package io.tidemark.machine.internal.codec.json;

import org.jspecify.annotations.Nullable;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
import io.tidemark.machine.internal.codec.schema.ScalarFormat;
import io.tidemark.machine.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machine.internal.codec.schema.StructuralEquality;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Reads and writes old JSON after an application has replaced one stored class with another, and
 * has declared upgrade and downgrade functions with {@code SchemaChange.convert}. Reading parses
 * the old class and upgrades the value. Writing downgrades the value, so that older releases can
 * still read it. If that would lose information, writing throws {@link NeedsNewerVersionException},
 * and the caller tries a newer schema version.
 *
 * @param change holds the upgrade and downgrade functions
 * @param former the JSON reader and writer of the old class
 * @param unconverted the JSON reader of the new class, or null if it always rejects the old JSON.
 *     It is used to check that a release which has the new class, but lacks the conversion, would
 *     not silently read the written JSON as a different value
 */
public record ConvertedFormat(
    SchemaChangeStep.Converted change, JsonFormat former, @Nullable JsonFormat unconverted)
    implements JsonFormat {
  /** Returns the format that stores the new class as the old one. It is a scalar format if the old class has one, because stored maps may use its values as JSON field names. */
  static JsonFormat of(
      SchemaChangeStep.Converted change, JsonFormat former, JsonFormat unconverted) {
    ConvertedFormat converted =
        new ConvertedFormat(
            change, former, haveOtherNames(former, unconverted) ? null : unconverted);
    if (former instanceof ScalarFormat text) {
return new ScalarFormat(change.type(), text.token(), it -> converted.textOf(it, text), it -> converted.up(text.valueOf(it)));
}
return converted;
  }

  /** Returns whether the field names differ, so that neither format accepts the other's JSON. */
  public static boolean haveOtherNames(JsonFormat former, JsonFormat present) {
    ObjectFormat one = fieldsOf(former);
    ObjectFormat other = fieldsOf(present);
    if (one != null && other != null) { return !one.names().equals(other.names()); }
return (one != null && present instanceof ScalarFormat)
            || (other != null && former instanceof ScalarFormat);
  }

  /** Returns the format that defines the JSON object's fields, looking through any conversions, or null if values are not stored field by field. */
  public static @Nullable ObjectFormat fieldsOf(JsonFormat format) {
    if (format instanceof ConvertedFormat it) {
      return fieldsOf(it.former());
    }
    return format instanceof ObjectFormat it ? it : null;
  }

  private Object up(Object old) {
    return Objects.requireNonNull(change.up().apply(old), "SchemaChange.convert has returned null");
  }

  /** Converts a value to the old class, and throws {@link NeedsNewerVersionException} unless upgrading the result restores the value. */
  private Object down(Object value) {
    Object old;
    try {
      old = change.down().apply(value);
    } catch (RuntimeException doesNotFit) {
      old = null;
    }
    if (old == null || !StructuralEquality.CLASSES.match(value, up(old))) {
      throw new NeedsNewerVersionException();
    }
    return old;
  }

  /** Downgrades a value to an old scalar class, and returns that scalar's text. */
  private String textOf(Object value, ScalarFormat text) {
    Object old = down(value);
    if (unconverted != null) {
      unmistakable(value, old, unconverted);
    }
    return text.textOf(old);
  }

  /** Returns the old version's JSON, or throws {@link NeedsNewerVersionException} if code without the conversion would misread it. The check at startup uses samples, and can miss a rare value. */
  private String unmistakable(Object value, Object old, JsonFormat unconverted) {
    String json;
    try {
      json = new String(JsonFormatRunner.write(former, old), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (JsonFormatRunner.misreads(unconverted, json, value)) {
      throw new NeedsNewerVersionException();
    }
    return json;
  }

  @Override
  public String sample(Sampler samples) {
    return former.sample(samples);
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    if (unconverted == null) {
      former.write(down(value), out);
    } else {
      out.writeRawValue(unmistakable(value, down(value), unconverted));
    }
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    return up(former.read(in));
  }
}
