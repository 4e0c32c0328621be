package io.tidemark.machine.codec;

import java.util.function.UnaryOperator;

/** One step of a {@code Migration}, which describes them. */
public sealed interface Change {
  /** The first version that has it. */
  int version();

  Class<?> type();

  record AddedField(int version, Class<?> type, String name, Object value) implements Change {}

  record RenamedField(int version, Class<?> type, String from, String to) implements Change {}

  record RemovedField(int version, Class<?> type, String name, Class<?> declared, Object value)
      implements Change {}

  record RenamedClass(int version, Class<?> type, String from) implements Change {}

  record Converted(
      int version,
      Class<?> type,
      Class<?> from,
      UnaryOperator<Object> up,
      UnaryOperator<Object> down)
      implements Change {}

  record EmptyState(int version, Class<?> type, Object former) implements Change {}
}
