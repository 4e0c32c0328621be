package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;

/**
 * Names something that only some releases of an application can do, such as deserializing a new
 * command class. During a rolling upgrade, replicas run different releases. A leader that lacks a
 * capability asks the other replicas about it, and hands leadership to one that has it.
 */
public sealed interface RequiredCapability {
  /** Running at least this version of the state machine type. */
  record Version(int version) implements RequiredCapability {
    @Override
    public ByteBuffer writeAsLastField(FieldWriter out) {
      return out.writeVarlong('v').writeVarlong(version).toBuffer();
    }
  }

  /**
   * The ability to compute the state of one state machine.
   *
   * @param hasDiverged whether the asking replica could apply the events, but computed a different
   *     state than the leader
   */
  record ComputeState(String machineId, boolean hasDiverged) implements RequiredCapability {
    @Override
    public ByteBuffer writeAsLastField(FieldWriter out) {
      return out.writeVarlong('s')
          .writeString(machineId)
          .writeVarlong(hasDiverged ? 1 : 0)
          .toBuffer();
    }
  }

  /** The ability to deserialize a command or query. */
  record ReadRequest(Payload message) implements RequiredCapability {
    @Override
    public ByteBuffer writeAsLastField(FieldWriter out) {
      return message.writeAsLastField(out.writeVarlong('c'));
    }
  }

  /** Returns whether a replica needs this capability to serve the client's request. */
  default boolean isNeededBy(MachineCall request) {
    return this instanceof ComputeState state
        ? state.machineId().equals(request.id())
        : equals(new ReadRequest(request.message()));
  }

  /** Writes this capability as the last field, and returns the finished buffer. */
  ByteBuffer writeAsLastField(FieldWriter out);

  static RequiredCapability read(FieldReader in) {
    char kind = (char) in.readVarlong();
    return switch (kind) {
      case 'v' -> new Version((int) in.readVarlong());
      case 's' -> new ComputeState(in.readString(), in.readVarlong() != 0);
      case 'c' -> new ReadRequest(Payload.read(in).copy());
      default -> throw NewerFormatException.unknownKind("question of a replica", kind);
    };
  }
}
