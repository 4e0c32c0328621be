package io.tidemark.machine.internal.core.model;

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
    public ByteBuffer end(FieldWriter out) {
      return out.number('v').number(version).toBuffer();
    }
  }

  /**
   * The ability to compute the state of one state machine.
   *
   * @param hasDiverged whether the asking replica could apply the events, but computed a different
   *     state than the leader
   */
  record State(String id, boolean hasDiverged) implements RequiredCapability {
    @Override
    public ByteBuffer end(FieldWriter out) {
      return out.number('s').text(id).number(hasDiverged ? 1 : 0).toBuffer();
    }
  }

  /** The ability to deserialize a command or query. */
  record Call(Payload message) implements RequiredCapability {
    @Override
    public ByteBuffer end(FieldWriter out) {
      return message.end(out.number('c'));
    }
  }

  /** The ability to deserialize an external call and run its function. */
  record Attempt(Payload request) implements RequiredCapability {
    @Override
    public ByteBuffer end(FieldWriter out) {
      return request.end(out.number('a'));
    }
  }

  /** Returns whether a replica needs this capability to serve the client's request. */
  default boolean concerns(MachineCall call) {
    return this instanceof State it ? it.id().equals(call.id()) : equals(new Call(call.message()));
  }

  /** Writes this capability as the last field, and returns the finished buffer. */
  ByteBuffer end(FieldWriter out);

  static RequiredCapability read(FieldReader in) {
    char kind = (char) in.number();
    return switch (kind) {
      case 'v' -> new Version((int) in.number());
      case 's' -> new State(in.text(), in.number() != 0);
      case 'c' -> new Call(Payload.read(in).copy());
      case 'a' -> new Attempt(Payload.read(in).copy());
      default -> throw NewerFormatException.ofKind("question of a replica", kind);
    };
  }
}
