package io.tidemark.machine.internal.core.model;

import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import io.tidemark.machine.internal.core.call.StoredFailure;
import java.util.UUID;

/**
 * The reply to a message or a call, or its final failure, with its request. It runs as a command,
 * so the rules for versions and failures of commands hold for it. No client can send one.
 *
 * @param asker see {@link #askerOf}; 0 for a call
 * @param source the type of the machine that has replied; {@link #OUTSIDE} for a call
 */
public record ResultCommand(long asker, String source, Payload request, Payload reply) {
  public static final String OUTSIDE = "";

  /** The name of a class has no space. */
  private static final String PREFIX = "result of ";

  private static final String FAILURE_PREFIX = "failure of ";

  /** The type of a reply that holds a {@link StoredFailure}. */
  private static final String NO_RESULT = "no result";

  public static boolean isOne(Payload command) {
    return isType(command.type());
  }

  /** Returns whether a command with this stored type is a result or a failure. */
  public static boolean isType(String type) {
    return type.startsWith(PREFIX) || type.startsWith(FAILURE_PREFIX);
  }

  /** Returns the reply that stands for this failure. */
  public static Payload replyOf(StoredFailure failure) {
    return new Payload(NO_RESULT, failure.writeTo(new FieldWriter()).toBuffer());
  }

  /** Returns null for the reply of a request that has succeeded. */
  public static StoredFailure failureIn(Payload reply) {
    return reply.type().equals(NO_RESULT)
        ? StoredFailure.read(new FieldReader(reply.bytes()))
        : null;
  }

  public boolean isFailure() {
    return reply.type().equals(NO_RESULT);
  }

  /** Null unless the request has failed. */
  public StoredFailure failure() {
    return failureIn(reply);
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
        (isFailure() ? FAILURE_PREFIX : PREFIX) + request.type(),
        reply.end(new FieldWriter().number(asker).text(source).bytes(request.bytes())));
  }

  /** The parts are views of the command. */
  public static ResultCommand of(Payload command) {
    FieldReader in = new FieldReader(command.bytes());
    String prefix = command.type().startsWith(PREFIX) ? PREFIX : FAILURE_PREFIX;
    return new ResultCommand(
        in.number(),
        in.text(),
        new Payload(command.type().substring(prefix.length()), in.bytes()),
        Payload.read(in));
  }
}
