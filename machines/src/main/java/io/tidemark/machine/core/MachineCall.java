package io.tidemark.machine.core;

import io.tidemark.record.NewerVersionException;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;

/**
 * A command or a query for one machine, as a client sends it.
 *
 * @param idempotencyKey empty for none
 */
public record MachineCall(String id, String idempotencyKey, Payload message) {
  private static final int VERSION = 1;
  private static final int MAX_LENGTH = 1_000;

  /**
   * Checks a text that becomes a part of a record's key.
   *
   * @throws IllegalArgumentException when it is not allowed
   */
  public static String checked(String what, String text) {
    boolean isValid = !text.isEmpty() && text.length() <= MAX_LENGTH;
    for (int i = 0; isValid && i < text.length(); ) {
      int point = text.codePointAt(i);
      // UTF-8 has no bytes for half of a surrogate pair, so two such texts would become one.
      isValid = point != 0 && (point < Character.MIN_SURROGATE || point > Character.MAX_SURROGATE);
      i += Character.charCount(point);
    }
    if (!isValid) {
      throw new IllegalArgumentException(
          "invalid %s '%.50s'; allowed: 1 to %d characters of Unicode, except for U+0000"
              .formatted(what, text, MAX_LENGTH));
    }
    return text;
  }

  /** The partition of a machine. It is where the state is stored, so this must never change. */
  public static int partitionOf(String id, int partitions) {
    return Math.floorMod(id.hashCode() * 0x9E3779B9 >>> 8, partitions);
  }

  public ByteBuffer encode() {
    return message.end(new FieldWriter().number(VERSION).text(id).text(idempotencyKey));
  }

  /**
   * @throws IllegalArgumentException when the bytes are no call
   */
  static MachineCall decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    NewerVersionException.check("call to a machine", (int) in.number(), VERSION);
    String id = checked("machine ID", in.text());
    String key = in.text();
    return new MachineCall(
        id, key.isEmpty() ? key : checked("idempotency key", key), Payload.read(in));
  }
}
