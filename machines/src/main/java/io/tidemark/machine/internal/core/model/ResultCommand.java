package io.tidemark.machine.internal.core.model;

import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.util.UUID;

/**
 * The reply to a message or a call, with its request. It runs as a command, so the rules for
 * versions and failures of commands hold for it. No client can send one.
 *
 * @param asker see {@link #askerOf}; 0 for a call
 * @param source the type of the machine that has replied; {@link #OUTSIDE} for a call
 */
public record ResultCommand(long asker, String source, Payload request, Payload reply) {
  public static final String OUTSIDE = "";

  /** The name of a class has no space. */
  private static final String PREFIX = "result of ";

  public static boolean isOne(Payload command) {
    return command.type().startsWith(PREFIX);
  }

  /** Tells a type from a removed one with the same name, in fewer bytes than its topic's ID. */
  public static long askerOf(UUID topic) {
    return topic.getLeastSignificantBits() & Integer.MAX_VALUE;
  }

  /** Reads only this field of a result. */
  public static long askerIn(Payload command) {
    return new FieldReader(command.bytes()).number();
  }

  public Payload toCommand() {
    return new Payload(
        PREFIX + request.type(),
        reply.end(new FieldWriter().number(asker).text(source).bytes(request.bytes())));
  }

  /** The parts are views of the command. */
  public static ResultCommand of(Payload command) {
    FieldReader in = new FieldReader(command.bytes());
    return new ResultCommand(
        in.number(),
        in.text(),
        new Payload(command.type().substring(PREFIX.length()), in.bytes()),
        Payload.read(in));
  }
}
