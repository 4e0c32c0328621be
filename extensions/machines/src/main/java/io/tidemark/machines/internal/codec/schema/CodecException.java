package io.tidemark.machines.internal.codec.schema;

import com.fasterxml.jackson.core.JsonParseException;
import io.tidemark.internal.text.Redaction;
import io.tidemark.internal.text.RejectedValueException;
import org.jspecify.annotations.Nullable;

/**
 * Reports that an application's class or value cannot be serialized without loss, or that stored
 * JSON does not match the class that should read it. The message reaches the log if a replay, a
 * snapshot or a timer fails, so it must not quote the value.
 */
public final class CodecException extends RejectedValueException {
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
  public static CodecException typeMismatch(Class<?> declared) {
    return new CodecException(
        "the value is not a valid %s; declare a changed type with SchemaChange.convert",
        declared.getSimpleName());
  }

  /** Describes a serialization failure for use in another error message. */
  public static String reasonOf(Exception failure) {
    return failure instanceof JsonParseException ? "invalid JSON" : Redaction.describe(failure);
  }
}
