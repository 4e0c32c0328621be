package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;

/**
 * A state machine's current state, as the dashboard and the command line show it. The partition's
 * leader renders the state as text, so these tools do not need the application's classes.
 *
 * @param stateType the name under which the state's class is stored, which may be empty
 * @param state the serialized state as text, of which only the beginning is kept if it is long
 */
public record MachineView(String stateType, String state) {
  /** Creates the request to which a partition's leader responds with a state machine's view. */
  public static MachineCall request(String machineId) {
    return new MachineCall(MachineOperation.INSPECT, machineId, "", Payload.NONE);
  }

  public Payload encode() {
    return new Payload("", new FieldWriter().writeString(stateType).writeString(state).toBuffer());
  }

  public static MachineView decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    return new MachineView(in.readString(), in.readString());
  }
}
