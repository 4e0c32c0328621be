package io.tidemark.machines.internal.codec.schema;

import io.tidemark.machines.internal.reflect.FieldLoop;
import java.lang.reflect.Field;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Copies the stored fields of an application's object into an array, and verifies that a
 * constructor has kept the values from such an array. The codec does this for every object that it
 * processes, so both operations are {@link FieldLoop}s. An array has the order of {@link #fields}.
 */
public final class FieldValues {
  private final Class<?> type;
  private final List<Field> fields;
  private final FieldLoop<Object[]> copyLoop;
  private final FieldLoop<Object[]> verifyLoop;

  FieldValues(Class<?> type, List<Field> fields) {
    this.type = type;
    this.fields = fields;
    copyLoop = new FieldLoop<>(IntStream.range(0, fields.size()).mapToObj(this::copyStep).toList());
    verifyLoop =
        new FieldLoop<>(IntStream.range(0, fields.size()).mapToObj(this::verifyStep).toList());
  }

  List<Field> fields() {
    return fields;
  }

  /** Returns the values of an object's fields, with primitives boxed. */
  public Object[] readFrom(Object owner) {
    Object[] values = new Object[fields.size()];
    copyLoop.run(values, owner);
    return values;
  }

  /** Throws unless an object's fields have the values that were passed to its constructor. */
  void requireKept(Object[] values, Object created) {
    verifyLoop.run(values, created);
  }

  private FieldLoop.Step<Object[]> copyStep(int index) {
    return stepFor(
        fields.get(index),
        (values, value) -> {
          values[index] = value;
          return 0;
        });
  }

  private FieldLoop.Step<Object[]> verifyStep(int index) {
    Field field = fields.get(index);
    if (field.getType() == long.class) {
      return new FieldLoop.OnInteger<>(
          field,
          (values, actual) -> verify(field, values[index] instanceof Long it && it == actual));
    } else if (field.getType() == int.class) {
      return new FieldLoop.OnInteger<>(
          field,
          (values, actual) -> verify(field, values[index] instanceof Integer it && it == actual));
    }
    return stepFor(
        field, (values, actual) -> verify(field, StructuralEquality.same(values[index], actual)));
  }

  /** Throws unless the field has kept its value. Returns 0, because the loop's sum is not used. */
  private long verify(Field field, boolean isKept) {
    if (!isKept) {
      throw CodecException.inField(
          type,
          field.getName(),
          "the constructor changes its value; move that step into a factory method"
              + CodecException.OR_CONVERTER);
    }
    return 0;
  }

  private static FieldLoop.Step<Object[]> stepFor(
      Field field, FieldLoop.ValueFunction<Object[]> function) {
    if (TypeIntrospection.isTuple(field.getDeclaringClass())) {
      // A specialized Scala tuple leaves this field empty, and keeps the value in a subclass.
      return new FieldLoop.OnOwner<>(
          (values, tuple) -> function.apply(values, TypeIntrospection.readField(field, tuple)));
    }
    return new FieldLoop.OnValue<>(field, function);
  }
}
