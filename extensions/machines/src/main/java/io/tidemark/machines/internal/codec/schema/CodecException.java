package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.core.JsonParseException;
import org.jspecify.annotations.Nullable;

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

  public CodecException(String format, @Nullable Object... arguments) {
    super(format.formatted(arguments));
  }

  /**
   * Creates the exception for a class that cannot be stored, which suggests a converter.
   *
   * @param problem says what is wrong with the class, and ends with the preferred remedy
   */
  public static CodecException needsConverter(Class<?> type, String problem) {
    return new CodecException("%s %s%s", type.getTypeName(), problem, OR_CONVERTER);
  }

  /**
   * Returns an exception that names the field in which a failure occurred. A cause that already
   * names a nested field is returned unchanged.
   */
  public static CodecException inField(Class<?> owner, String field, Exception cause) {
    return cause instanceof CodecException it && it.namesField
        ? it
        : inField(owner, field, reasonOf(cause));
  }

  public static CodecException inField(Class<?> owner, String field, String reason) {
    CodecException exception =
        new CodecException("field '%.100s' of %s: %s", field, owner.getSimpleName(), reason);
    exception.namesField = true;
    return exception;
  }

  /** Creates the exception for a stored value that does not match its declared type. */
  public static CodecException typeMismatch(String storedText, Class<?> declared) {
    return new CodecException(
        "the value '%.40s' is not a valid %s; declare a changed type with SchemaChange.convert",
        storedText, declared.getSimpleName());
  }

  /** Describes a serialization failure for use in another error message. */
  public static String reasonOf(Exception failure) {
    if (failure instanceof JsonParseException it) {
      // Omit the line and column, which are misleading because parsers are reused across values.
      return "invalid JSON: " + it.getOriginalMessage();
    }
    String message = failure.getMessage();
    return failure instanceof CodecException && message != null ? message : failure.toString();
  }
}
