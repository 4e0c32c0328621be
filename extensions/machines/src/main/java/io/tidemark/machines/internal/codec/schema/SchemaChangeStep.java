package io.tidemark.machines.internal.codec.schema;

import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One change that an application has declared for its stored classes, such as adding or renaming a
 * field. The public {@code SchemaChange} builder creates these steps, and the JSON codec uses them
 * to read and write older schema versions.
 */
public sealed interface SchemaChangeStep {
  /** Returns the version that introduced this change. */
  int version();

  /** Returns the class that this change applies to. */
  Class<?> type();

  /**
   * Returns whether the hashes of older states can always be reproduced. They cannot if the old
   * values are gone, or if the step's names may differ from those of the hashed fields.
   */
  default boolean keepsHashesReproducible() {
    return switch (this) {
      case RenamedClass _, EmptyState _ -> true;
      case RemovedField _, Converted _ -> false;
      case AddedField _, RenamedField _ ->
          (type().isEnum() || !EnumConstants.isEnum(type()))
              && Stream.of(type().getDeclaredFields())
                  .allMatch(
                      it -> ObjectInstantiator.jsonNameOf(it, it.getName()).equals(it.getName()));
    };
  }

  /** A new field, which gets {@code value} when older data is read. */
  record AddedField(int version, Class<?> type, String name, @Nullable Object value)
      implements SchemaChangeStep {}

  record RenamedField(int version, Class<?> type, String from, String to)
      implements SchemaChangeStep {}

  /** A removed field of the type {@code declared}, for which older releases read {@code value}. */
  record RemovedField(
      int version, Class<?> type, String name, Class<?> declared, @Nullable Object value)
      implements SchemaChangeStep {}

  record RenamedClass(int version, Class<?> type, String from) implements SchemaChangeStep {}

  /**
   * The replacement of the class {@code from} by {@code type}, with upgrade and downgrade
   * functions.
   */
  record Converted(
      int version,
      Class<?> type,
      Class<?> from,
      UnaryOperator<Object> up,
      UnaryOperator<Object> down)
      implements SchemaChangeStep {}

  /** A change of the empty state, which was {@code former} before. */
  record EmptyState(int version, Class<?> type, Object former) implements SchemaChangeStep {}
}
