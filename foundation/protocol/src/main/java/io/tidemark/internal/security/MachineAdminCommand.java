package io.tidemark.internal.security;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command that administers state machines, for example by discarding a timer whose command keeps
 * failing, or by taking a lock from its holder. Such commands travel in the same batches as the
 * application's commands, so the broker's access check ({@link RequestGate}) has to look into each
 * batch to authorize and audit them.
 *
 * @param action the name under which the command's class is serialized
 */
record MachineAdminCommand(MachineOperation operation, String id, String key, String action) {
  /** The first two bytes of each command for the application's own handler. */
  private static final short ORDINARY_PREFIX =
      MachineOperation.HANDLE.writeTo(new FieldWriter()).toBuffer().getShort();

  /** Finds the administrative commands in a batch. */
  static List<MachineAdminCommand> findAll(RunCommands request, String topic) {
    boolean isLock = TopicName.LOCKS.equals(topic);
    if (!TopicName.isStateMachineTopic(topic) || (!isLock && areAllOrdinary(request.payload()))) {
      return List.of();
    }
    List<MachineAdminCommand> adminCommands = new ArrayList<>();
    for (ByteBuffer bytes : split(request.payload())) {
      MachineAdminCommand command = read(bytes);
      if (command != null
          && (command.operation != MachineOperation.HANDLE
              || (isLock && command.action.contains("Revoke")))) {
        adminCommands.add(command);
      }
    }
    return adminCommands;
  }

  /**
   * Returns whether the batch is well-formed and has only commands for the application's handler.
   * This check allocates nothing, because every command passes through it.
   */
  private static boolean areAllOrdinary(ByteBuffer batch) {
    for (int position = batch.position();
        position < batch.limit();
        position += Integer.BYTES + batch.getInt(position)) {
      int remainingBytes = batch.limit() - position - Integer.BYTES;
      if (remainingBytes < Short.BYTES
          || batch.getInt(position) < Short.BYTES
          || batch.getInt(position) > remainingBytes
          || batch.getShort(position + Integer.BYTES) != ORDINARY_PREFIX) {
        return false;
      }
    }
    return true;
  }

  private static List<ByteBuffer> split(ByteBuffer batch) {
    try {
      return LengthPrefixedList.split(batch);
    } catch (IllegalArgumentException malformed) {
      // The leader splits the batch in the same way, so it runs none of the commands.
      return List.of();
    }
  }

  /**
   * Decodes a command's header. Returns null if it is malformed, in which case the leader rejects
   * this command and runs the others.
   */
  private static @Nullable MachineAdminCommand read(ByteBuffer bytes) {
    try {
      FieldReader in = new FieldReader(bytes);
      return new MachineAdminCommand(
          MachineOperation.readFrom(in), in.readString(), in.readString(), in.readString());
    } catch (RuntimeException malformed) {
      return null;
    }
  }

  /**
   * Returns whether the command is written to the audit log. The switch has no default, so that a
   * new operation forces this decision.
   */
  boolean isAudited() {
    return switch (operation) {
      case HANDLE, RETRY_TIMER, DISCARD_TIMER -> true;
      case LIST_PARKED, LIST, INSPECT -> false;
    };
  }

  @Override
  public String toString() {
    if (operation == MachineOperation.HANDLE) {
      return "forced release of lock '%.1000s'".formatted(id);
    }
    return "%s '%.1000s' of state machine '%.1000s'".formatted(operation, key, id);
  }
}
