package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import java.nio.ByteBuffer;

/**
 * The wire format of a client's request to a state machine partition. It usually carries a
 * serialized command or query for one state machine ID, but the operation can also select an
 * administrative request, such as retrying a failed timer.
 *
 * @param key a command's idempotency key, or the argument of an administrative request, such as the
 *     key of the timer to retry; empty for none
 */
public record MachineCall(MachineOperation operation, String id, String key, Payload message) {

  private static final int MAX_LENGTH = 1_000;

  public MachineCall(String id, String idempotencyKey, Payload message) {
    this(MachineOperation.HANDLE, id, idempotencyKey, message);
  }

  /**
   * Validates and returns a string that becomes part of a log record's key, such as a state
   * machine's ID.
   *
   * @param description names the string in the error message
   * @throws IllegalArgumentException if the string is empty, is too long, or contains U+0000 or an
   *     unpaired surrogate
   */
  public static String validateKeyPart(String description, String text) {
    return validateKeyPart(description, text, MAX_LENGTH);
  }

  static String validateKeyPart(String description, String text, int maxLength) {
    boolean isValid = !text.isEmpty() && text.length() <= maxLength;
    for (int i = 0; isValid && i < text.length(); ) {
      int codePoint = text.codePointAt(i);
      // UTF-8 cannot encode an unpaired surrogate, so different strings could get the same key.
      isValid =
          codePoint != 0
              && (codePoint < Character.MIN_SURROGATE || codePoint > Character.MAX_SURROGATE);
      i += Character.charCount(codePoint);
    }
    if (!isValid) {
      throw new IllegalArgumentException(
          "invalid %s '%.50s'; allowed: 1 to %s characters of Unicode, except for U+0000"
              .formatted(description, text, maxLength));
    }
    return text;
  }

  /**
   * Returns the partition that stores a state machine. This mapping must never change, or existing
   * states would no longer be found.
   */
  public static int partitionOf(String machineId, int partitionCount) {
    return partitionOfHash(machineId.hashCode(), partitionCount);
  }

  /** Returns the partition that stores the state machine whose ID has the given hash code. */
  public static int partitionOfHash(int hash, int partitionCount) {
    return Math.floorMod((hash * 0x9E3779B9) >>> 8, partitionCount);
  }

  public ByteBuffer encode() {
    // Four numbers precede the message, and each usually takes one byte.
    int bytes = 4 + id.length() + key.length() + message.estimatedBytes();
    return message.writeAsLastField(
        operation.writeTo(new FieldWriter(bytes)).writeString(id).writeString(key));
  }

  /**
   * Decodes and validates a client's request.
   *
   * @throws IllegalArgumentException if the bytes are not a valid client request
   */
  public static MachineCall decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    MachineOperation operation = MachineOperation.readFrom(in);
    String id = validateKeyPart("machine ID", in.readString());
    String key = in.readString();
    Payload message = Payload.read(in);
    return new MachineCall(
        operation, id, key.isEmpty() ? key : validateKeyPart("idempotency key", key), message);
  }
}
