package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import java.util.List;

/**
 * A state machine's current state and its parked timers, as the dashboard and the command line show
 * it. The partition's leader renders the state as text, so these tools do not need the
 * application's classes.
 *
 * @param stateType the name under which the state's class is stored, which may be empty
 * @param state the serialized state as text, of which only the beginning is kept if it is long
 * @param mayHaveMoreParked whether the partition has parked timers that its leader does not list.
 *     If some are this state machine's, their next failure adds them to the list
 */
public record MachineView(
    String stateType, String state, List<ParkedWorkEntry> parked, boolean mayHaveMoreParked) {
  /** Creates the request to which a partition's leader responds with a state machine's view. */
  public static MachineCall request(String machineId) {
    return new MachineCall(MachineOperation.INSPECT, machineId, "", Payload.NONE);
  }

  /**
   * Encodes this view, leaving out parked timers that would take more than half of {@code
   * maxBytes}.
   */
  public Payload encode(int maxBytes) {
    FieldWriter out = new FieldWriter().writeString(stateType).writeString(state);
    out.writeBytes(ParkedWorkEntry.encode(parked, maxBytes).bytes());
    return new Payload("", out.writeVarlong(mayHaveMoreParked ? 1 : 0).toBuffer());
  }

  public static MachineView decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    return new MachineView(
        in.readString(),
        in.readString(),
        ParkedWorkEntry.decode(new Payload("", in.readBytes())),
        in.readVarlong() != 0);
  }
}
