package io.tidemark.machine.codec;

import com.fasterxml.jackson.core.JsonParseException;

/** A type or a value has no exact form, or stored JSON does not fit its class. */
final class Refusal extends IllegalArgumentException {
  private boolean namesField;

  Refusal(String format, Object... arguments) {
    super(format.formatted(arguments));
  }

  /** Names the innermost field in which something has failed. */
  static Refusal inField(Class<?> owner, String field, Exception cause) {
    return cause instanceof Refusal it && it.namesField
        ? it
        : inField(owner, field, reasonOf(cause));
  }

  static Refusal inField(Class<?> owner, String field, String reason) {
    Refusal refusal = new Refusal("field '%.100s' of %s: %s", field, owner.getSimpleName(), reason);
    refusal.namesField = true;
    return refusal;
  }

  static Refusal changedType(String stored, Class<?> declared) {
    return new Refusal(
        "the stored '%.40s' is no %s; declare a changed type with Migration.convert",
        stored, declared.getSimpleName());
  }

  static String reasonOf(Exception failure) {
    if (failure instanceof JsonParseException it) {
      // Its line and column count from the first value of a reused parser.
      return "invalid JSON: " + it.getOriginalMessage();
    }
    return failure instanceof Refusal ? failure.getMessage() : failure.toString();
  }
}
