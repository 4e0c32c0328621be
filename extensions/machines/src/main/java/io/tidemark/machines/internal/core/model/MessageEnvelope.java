package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A message from one state machine to another, as it is stored in the sender's log and transmitted
 * to the receiver. The leader epoch and offset of its record form the ID by which the receiver
 * detects duplicates (E2).
 *
 * @param senderId the ID of the sending state machine
 * @param receiverId the ID of the receiving state machine
 */
public record MessageEnvelope(
    int leaderEpoch, long offset, String senderId, String receiverId, Role role, Payload payload) {
  private static final List<Role> ROLES = List.of(Role.values());

  /**
   * The part that a message plays in an exchange. The log stores the ordinal, so add new constants
   * at the end.
   */
  public enum Role {
    /** A command whose reply is dropped. */
    COMMAND,
    /** A command whose reply returns as a result. */
    REQUEST,
    /** The reply to a request, or its failure. */
    RESULT
  }

  public ByteBuffer encode() {
    FieldWriter out =
        new FieldWriter(16 + senderId.length() + receiverId.length() + payload.estimatedBytes());
    return payload.writeAsLastField(
        out.writeVarlong(ROLES.indexOf(role))
            .writeVarlong(leaderEpoch)
            .writeVarlong(offset)
            .writeString(senderId)
            .writeString(receiverId));
  }

  /**
   * Decodes a message, whose payload shares its bytes with {@code value}.
   *
   * @throws IllegalArgumentException if the bytes are not a valid message
   */
  public static MessageEnvelope read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    long role = in.readVarlong();
    if (role < 0 || role >= ROLES.size()) {
      throw NewerFormatException.unknownKind("message of a state machine", role);
    }
    return new MessageEnvelope(
        (int) in.readVarlong(),
        in.readVarlong(),
        MachineCall.validateKeyPart("machine ID", in.readString()),
        MachineCall.validateKeyPart("machine ID", in.readString()),
        ROLES.get((int) role),
        Payload.read(in));
  }
}
