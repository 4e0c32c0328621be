package io.tidemark.machines;

import io.tidemark.machines.internal.CodecContext;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.MachineTypeLogic.RequestWithReply;
import io.tidemark.machines.internal.codec.ValueCodec;
import io.tidemark.machines.internal.core.model.MachineLogic.Message;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Serializes the commands that one state machine type sends to other state machines, and
 * deserializes the replies.
 *
 * <p>Commands and replies use the receiving type's codecs, because that type declares how their
 * classes have changed between versions. These codecs are looked up when a message is sent rather
 * than at startup, because two types that send to each other could otherwise not be initialized.
 */
final class MachineMessageCodec {
  private final CodecContext codecContext;

  /**
   * The codecs of receiving types that had not started on this node when they were first needed.
   */
  private final Map<String, MachineTypeLogic<?>> unstartedTypes = new ConcurrentHashMap<>();

  private final ValueCodec.Factory senderCodecs;
  private final List<Class<?>> classesWithFailureHandler;

  MachineMessageCodec(
      CodecContext codecContext,
      ValueCodec.Factory senderCodecs,
      Set<Class<?>> classesWithFailureHandler) {
    this.senderCodecs = senderCodecs;
    this.classesWithFailureHandler =
        classesWithFailureHandler.stream().filter(Command.class::isAssignableFrom).toList();
    this.codecContext = codecContext;
  }

  /** Serializes a message with the codec of the receiving type. */
  Message encode(Effect.Send send, boolean wantsResult) {
    ReceiverType<?> type = send.type();
    MachineTypeLogic<?> receiver = codecContext.startedTypes().get(type.name());
    if (receiver == null) {
      receiver = unstartedTypes.computeIfAbsent(type.name(), it -> type.createLogic(codecContext));
    }
    return new Message(type.name(), send.id(), receiver.encodeCall(send.command()), wantsResult);
  }

  /** Deserializes a message that this type has sent, together with its reply or failure. */
  RequestWithReply decode(ResultCommand result) {
    MachineTypeLogic<?> receiver =
        codecContext
            .startedTypes()
            .getOrDefault(result.responderType(), unstartedTypes.get(result.responderType()));
    if (result.isFailure()) {
      // A message may have failed because the receiving type is gone, and with it its codecs.
      Object request;
      if (receiver == null) {
        request =
            senderCodecs
                .forCommandsAndQueries(classesWithFailureHandler)
                .decodeNonNull(result.request());
      } else {
        request = receiver.decodeCall(result.request());
      }
      return new RequestWithReply(request, result.failure());
    }
    if (receiver == null) {
      throw new UnreadablePayloadException(
          "a result comes from machine type '%s', which has not started on this node; start it with Machines.init"
              .formatted(result.responderType()));
    }
    Object request = receiver.decodeCall(result.request());
    return new RequestWithReply(request, receiver.decodeReply(request, result.reply()));
  }
}
