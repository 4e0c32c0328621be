package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.machines.internal.core.call.StoredFailure;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An internal command that tells a state machine the outcome of a message or external call that it
 * sent earlier. It contains the original request, and either the reply or the final failure.
 * Running outcomes as commands gives their handlers the same atomicity, versioning and failure
 * handling as other commands. Clients cannot send one.
 *
 * @param requesterTopicHash a hash of the ID of the requesting state machine's topic, or 0 if the
 *     outcome does not come from another state machine. If a state machine type is deleted and
 *     recreated, the hash keeps the new type from receiving replies to the old type's messages
 * @param responderType the type name of the state machine that has replied, or empty for an
 *     external call
 */
public record ResultCommand(
    long requesterTopicHash, String responderType, Payload request, Payload reply) {
  /** The value of {@link #responderType} in the outcome of an external call. */
  public static final String EXTERNAL_RESPONDER = "";

  /** Starts the type name of a result. The spaces keep it from colliding with a class name. */
  private static final String RESULT_PREFIX = "result of ";

  private static final String FAILURE_PREFIX = "failure of ";

  /** The type of a reply that holds a {@link StoredFailure}. */
  private static final String FAILURE_REPLY_TYPE = "no result";

  /**
   * Returns whether a serialized command holds the result or the failure of a message or external
   * call.
   */
  public static boolean isResultCommand(Payload command) {
    return isResultCommandType(command.type());
  }

  /** Returns whether a command with this stored type is a result or a failure. */
  public static boolean isResultCommandType(String type) {
    return type.startsWith(RESULT_PREFIX) || type.startsWith(FAILURE_PREFIX);
  }

  /** Encodes a failure so that it can be stored in place of a reply. */
  public static Payload encodeFailure(StoredFailure failure) {
    return new Payload(FAILURE_REPLY_TYPE, failure.writeTo(new FieldWriter()).toBuffer());
  }

  /**
   * Decodes the failure that is stored in place of a reply, or returns null if the request has
   * succeeded.
   */
  public static @Nullable StoredFailure decodeFailure(Payload reply) {
    return reply.type().equals(FAILURE_REPLY_TYPE)
        ? StoredFailure.read(new FieldReader(reply.bytes()))
        : null;
  }

  public boolean isFailure() {
    return reply.type().equals(FAILURE_REPLY_TYPE);
  }

  /** Returns why the request has failed, or null if it has succeeded. */
  public @Nullable StoredFailure failure() {
    return decodeFailure(reply);
  }

  /**
   * Returns a short hash of the requester's topic ID, which keeps a recreated type from receiving
   * replies meant for its removed predecessor.
   */
  public static long topicHashOf(UUID topicId) {
    return topicId.getLeastSignificantBits() & Integer.MAX_VALUE;
  }

  /**
   * Reads the hash of the requester's topic ID from a serialized result, without decoding the rest.
   */
  public static long readRequesterTopicHash(Payload command) {
    return new FieldReader(command.bytes()).readVarlong();
  }

  /** Serializes this outcome as a command for the requesting state machine. */
  public Payload toCommand() {
    return new Payload(
        (isFailure() ? FAILURE_PREFIX : RESULT_PREFIX) + request.type(),
        reply.writeAsLastField(
            new FieldWriter()
                .writeVarlong(requesterTopicHash)
                .writeString(responderType)
                .writeBytes(request.bytes())));
  }

  /** Decodes a result, whose request and reply share their bytes with the command. */
  public static ResultCommand decode(Payload command) {
    FieldReader in = new FieldReader(command.bytes());
    String prefix = command.type().startsWith(RESULT_PREFIX) ? RESULT_PREFIX : FAILURE_PREFIX;
    return new ResultCommand(
        in.readVarlong(),
        in.readString(),
        new Payload(command.type().substring(prefix.length()), in.readBytes()),
        Payload.read(in));
  }
}
