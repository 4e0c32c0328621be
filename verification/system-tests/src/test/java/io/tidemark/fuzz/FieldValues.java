package io.tidemark.fuzz;

import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/** Chooses the values of a request. A path has the names of the fields that lead to a value. */
interface FieldValues {
  /** Whether a list that may be null in Kafka's protocol is null. */
  boolean omits(String path);

  /** Whether any other field is null. */
  default boolean isNull(String path) {
    return false;
  }

  <T> List<T> list(String path, Supplier<T> entry);

  String text(String path);

  int number(String path);

  long longNumber(String path);

  byte code(String path);

  boolean flag();

  UUID id();

  default <T> T oneOf(List<T> constants) {
    return constants.get(constants.size() - 1);
  }
}
