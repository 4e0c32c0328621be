package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.Payload;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tells the dashboard which lists (secondary indexes) a state machine type has, and which commands
 * operators may send to it. The description comes from a partition's leader, because the node that
 * serves the dashboard need not have the application's classes.
 *
 * @param commands a JSON template for each operator command, by the command's name
 */
public record MachineTypeDescription(List<String> lists, Map<String, String> commands) {
  /** Creates the request to which a partition's leader responds with this description. */
  public static MachineCall request() {
    return new MachineCall(MachineOperation.DESCRIBE, "*", "", Payload.NONE);
  }

  static Payload encode(MachineLogic<?> logic) {
    FieldWriter out = new FieldWriter();
    out.writeList(logic.lists().keySet().stream().sorted().toList(), FieldWriter::writeString);
    out.writeList(
        List.copyOf(logic.operatorCommands().entrySet()),
        (to, it) -> to.writeString(it.getKey()).writeString(it.getValue()));
    return new Payload("", out.toBuffer());
  }

  public static MachineTypeDescription decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    List<String> lists = in.readList(FieldReader::readString);
    Map<String, String> commands = new TreeMap<>();
    in.readList(it -> Map.entry(it.readString(), it.readString()))
        .forEach(it -> commands.put(it.getKey(), it.getValue()));
    return new MachineTypeDescription(lists, commands);
  }
}
