package io.tidemark.machines.internal.core.messaging;

import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import java.util.UUID;

/**
 * A message from another state machine, together with what the receiving partition must know about
 * the sender to address a reply.
 *
 * @param senderType the name of the sending state machine's type
 * @param senderTopicHash a hash of the sender's topic ID. The reply carries it back, so that a type
 *     that was deleted and recreated does not receive its predecessor's replies
 * @param envelope the message, with the IDs of its sender and receiver
 */
public record ReceivedMessage(String senderType, long senderTopicHash, MessageEnvelope envelope) {
  /** Returns whether this is a reply to a removed type that had the same name as the receiver's. */
  public boolean isReplyToRemovedType(UUID topicId) {
    Payload command = envelope.payload();
    return ResultCommand.isResultCommand(command)
        && MachineFailure.parseRequest(() -> ResultCommand.readRequesterTopicHash(command))
            != ResultCommand.topicHashOf(topicId);
  }

  /**
   * Returns the message that carries the reply to this request back to its sender.
   *
   * @param receiverType the type of the state machine that has received the request
   */
  public MachineLogic.Message newResponse(String receiverType, Payload reply) {
    Payload result =
        new ResultCommand(senderTopicHash, receiverType, envelope.payload(), reply).toCommand();
    return new MachineLogic.Message(senderType, envelope.senderId(), result, false);
  }
}
