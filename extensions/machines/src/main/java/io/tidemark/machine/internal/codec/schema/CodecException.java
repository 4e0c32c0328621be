package io.tidemark.machine.internal.codec.schema;

import com.fasterxml.jackson.core.JsonParseException;

/**
 * Reports that an application's class or value cannot be serialized without loss, or that stored
 * JSON does not match the class that should read it.
 */
public final class CodecException extends IllegalArgumentException {
  /**
   * The last remedy in an error message, which works even for a class that the user cannot change.
   */
  public static final String OR_CONVERTER =
      ", or register a ValueConverter for the class (see MachineType.withConverter)";

  private boolean namesField;

  public CodecException(String format, Object... arguments) {
    super(format.formatted(arguments));
  }

  /** Rejects a class, with a description of the problem that ends in a first remedy. */
  public static CodecException needsConverter(Class<?> type, String problem) {
    return new CodecException("%s %s%s", type.getTypeName(), problem, OR_CONVERTER);
  }

  /** Names the innermost field in which something has failed. */
  public static CodecException inField(Class<?> owner, String field, Exception cause) {
    return cause instanceof CodecException it && it.namesField
        ? it
        : inField(owner, field, reasonOf(cause));
  }

  public static CodecException inField(Class<?> owner, String field, String reason) {
    CodecException refusal =
        new CodecException("field '%.100s' of %s: %s", field, owner.getSimpleName(), reason);
    refusal.namesField = true;
    return refusal;
  }

  public static CodecException changedType(String stored, Class<?> declared) {
    return new CodecException(
        "the value '%.40s' is not a valid %s; declare a changed type with SchemaChange.convert",
        stored, declared.getSimpleName());
  }

  public static String reasonOf(Exception failure) {
    if (failure instanceof JsonParseException it) {
      // Omit the line and column, which are misleading because parsers are reused across values.
      return "invalid JSON: " + it.getOriginalMessage();
    }
    return failure instanceof CodecException ? failure.getMessage() : failure.toString();
  }
}
