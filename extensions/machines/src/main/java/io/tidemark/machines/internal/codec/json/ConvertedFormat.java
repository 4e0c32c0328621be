package io.tidemark.machines.internal.codec.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes old JSON after an application has replaced one stored class with another, and
 * has declared upgrade and downgrade functions with {@code SchemaChange.convert}. Reading parses
 * the old class and upgrades the value. Writing downgrades the value, so that older releases can
 * still read it. If that would lose information, writing throws {@link NeedsNewerVersionException},
 * and the caller tries a newer schema version.
 *
 * @param change holds the upgrade and downgrade functions
 * @param oldFormat the JSON reader and writer of the old class
 * @param unconvertedFormat the JSON reader of the new class, or null if it always rejects the old
 *     JSON. It is used to check that a release which has the new class, but lacks the conversion,
 *     would not silently read the written JSON as a different value
 */
public record ConvertedFormat(
    SchemaChangeStep.Converted change, JsonFormat oldFormat, @Nullable JsonFormat unconvertedFormat)
    implements JsonFormat {
  /**
   * Returns the format that stores the new class as the old one. It is a scalar format if the old
   * class has one, because stored maps may use its values as JSON field names.
   */
  static JsonFormat of(
      SchemaChangeStep.Converted change, JsonFormat oldFormat, JsonFormat unconvertedFormat) {
    ConvertedFormat converted =
        new ConvertedFormat(
            change,
            oldFormat,
            haveDifferentFieldNames(oldFormat, unconvertedFormat) ? null : unconvertedFormat);
    if (oldFormat instanceof ScalarFormat scalarFormat) {
      return new ScalarFormat(
          change.type(),
          scalarFormat.token(),
          it -> converted.downgradeToText(it, scalarFormat),
          it -> converted.upgrade(scalarFormat.valueOf(it)));
    }
    return converted;
  }

  /** Returns whether the field names differ, so that neither format accepts the other's JSON. */
  public static boolean haveDifferentFieldNames(JsonFormat oldFormat, JsonFormat newFormat) {
    ObjectFormat oldObject = objectFormatOf(oldFormat);
    ObjectFormat newObject = objectFormatOf(newFormat);
    if (oldObject != null && newObject != null) {
      return !oldObject.fieldNames().equals(newObject.fieldNames());
    }
    return (oldObject != null && newFormat instanceof ScalarFormat)
        || (newObject != null && oldFormat instanceof ScalarFormat);
  }

  /**
   * Returns the format that defines the JSON object's fields, looking through any conversions, or
   * null if values are not stored field by field.
   */
  public static @Nullable ObjectFormat objectFormatOf(JsonFormat format) {
    if (format instanceof ConvertedFormat it) {
      return objectFormatOf(it.oldFormat());
    }
    return format instanceof ObjectFormat it ? it : null;
  }

  private Object upgrade(Object oldValue) {
    return Objects.requireNonNull(
        change.up().apply(oldValue), "SchemaChange.convert has returned null");
  }

  /**
   * Converts a value to the old class, and throws {@link NeedsNewerVersionException} unless
   * upgrading the result restores the value.
   */
  private Object downgrade(Object value) {
    Object oldValue;
    try {
      oldValue = change.down().apply(value);
    } catch (RuntimeException doesNotFit) {
      oldValue = null;
    }
    if (oldValue == null || !StructuralEquality.CLASSES.areEqual(value, upgrade(oldValue))) {
      throw new NeedsNewerVersionException();
    }
    return oldValue;
  }

  /** Downgrades a value to an old scalar class, and returns that scalar's text. */
  private String downgradeToText(Object value, ScalarFormat scalarFormat) {
    Object oldValue = downgrade(value);
    if (unconvertedFormat != null) {
      writeUnambiguousJson(value, oldValue, unconvertedFormat);
    }
    return scalarFormat.textOf(oldValue);
  }

  /**
   * Returns the old version's JSON, or throws {@link NeedsNewerVersionException} if code without
   * the conversion would misread it. The check at startup uses samples, and can miss a rare value.
   */
  private String writeUnambiguousJson(Object value, Object oldValue, JsonFormat unconvertedFormat) {
    String json;
    try {
      json = new String(JsonFormatRunner.write(oldFormat, oldValue), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (JsonFormatRunner.misreads(unconvertedFormat, json, value)) {
      throw new NeedsNewerVersionException();
    }
    return json;
  }

  @Override
  public String sample(Sampler sampler) {
    return oldFormat.sample(sampler);
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    if (unconvertedFormat == null) {
      oldFormat.write(downgrade(value), out);
    } else {
      out.writeRawValue(writeUnambiguousJson(value, downgrade(value), unconvertedFormat));
    }
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    return upgrade(oldFormat.read(in));
  }
}
