package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.internal.text.Redaction;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import io.tidemark.machines.internal.codec.schema.OpaqueClasses;
import io.tidemark.machines.internal.codec.schema.StructuralEquality;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.io.IOException;
import java.util.function.Function;

/**
 * Reads and writes the JSON of a class for which the application has registered a {@code
 * ValueConverter}, for example to store {@code Money} as a string. A converter can lose
 * information, so each value is converted back and compared with the original before it is written.
 *
 * @param declaredClass the declared class of the values, which is the class that the converter
 *     handles or a subclass
 * @param storedFormat the JSON reader and writer for the converted values
 * @param equality compares the copy with the original if the class does not override {@code equals}
 */
record CustomConverterFormat(
    Class<?> declaredClass,
    ValueConverters.Converter converter,
    JsonFormat storedFormat,
    StructuralEquality equality)
    implements JsonFormat {
  /**
   * Returns the format that stores a declared type through {@code converter}, which is one of the
   * state machine type's {@code converters}.
   */
  static JsonFormat of(
      JavaType type,
      ValueConverters.Converter converter,
      ValueConverters converters,
      Function<JavaType, JsonFormat> formats) {

    JavaType storedType =
        TypeIntrospection.withTypeArgumentsOf(
            type.findSuperType(converter.type()), converter.storedType());
    return new CustomConverterFormat(
        type.getRawClass(),
        converter,
        formats.apply(storedType),
        StructuralEquality.CONTENT.withConverters(converters));
  }

  @Override
  public String sample(Sampler sampler) {
    return storedFormat.sample(sampler);
  }

  @Override
  public void write(Object value, JsonGenerator out) throws IOException {
    Object storedValue = convert(converter.toStored(), value, Object.class);
    Object copy = convert(converter.fromStored(), storedValue, declaredClass);
    boolean isRestored =
        OpaqueClasses.hasEquals(value.getClass())
            ? value.equals(copy)
            : equality.areEqual(value, copy);
    if (!isRestored) {
      throw new CodecException(
          "the converter for %s turns a value into one that is not equal to it; let the converter keep everything that equals compares",
          converter.type().getName());
    }
    storedFormat.write(storedValue, out);
  }

  @Override
  public Object read(JsonParser in) throws IOException {
    return convert(converter.fromStored(), storedFormat.read(in), declaredClass);
  }

  /**
   * Applies one of the converter's functions, and throws a {@link CodecException} if it fails or
   * does not return the expected class.
   */
  private Object convert(Function<Object, Object> function, Object value, Class<?> expectedClass) {
    Object result;
    try {
      result = function.apply(value);
    } catch (Exception | StackOverflowError e) {
      // Scala and Kotlin throw checked exceptions, and a client can nest input for a recursive
      // parser.
      throw new CodecException(
          "the converter for %s failed with %.300s; correct the value or the converter",
          converter.type().getName(), Redaction.describe(e));
    }
    if (!expectedClass.isInstance(result)) {
      throw new CodecException(
          "the converter for %s returned %s; it must return an instance of %s",
          converter.type().getName(),
          result == null ? null : result.getClass(),
          expectedClass.getName());
    }
    return result;
  }
}
