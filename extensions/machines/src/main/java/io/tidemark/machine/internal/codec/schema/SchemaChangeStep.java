package io.tidemark.machine.internal.codec.schema;

import java.util.function.UnaryOperator;

/**
 * One change that an application has declared for its stored classes, such as adding or renaming a
 * field. The public {@code SchemaChange} builder creates these steps, and the JSON codec uses them
 * to read and write older schema versions.
 */
public sealed interface SchemaChangeStep {
  /** Returns the version that introduced this change. */
  int version();

  Class<?> type();

  record AddedField(int version, Class<?> type, String name, Object value)
      implements SchemaChangeStep {}

  record RenamedField(int version, Class<?> type, String from, String to)
      implements SchemaChangeStep {}

  record RemovedField(int version, Class<?> type, String name, Class<?> declared, Object value)
      implements SchemaChangeStep {}

  record RenamedClass(int version, Class<?> type, String from) implements SchemaChangeStep {}

  record Converted(
      int version,
      Class<?> type,
      Class<?> from,
      UnaryOperator<Object> up,
      UnaryOperator<Object> down)
      implements SchemaChangeStep {}

  record EmptyState(int version, Class<?> type, Object former) implements SchemaChangeStep {}
}
