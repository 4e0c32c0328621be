package io.tidemark.machine;

import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.MachineTypeLogic.RequestWithReply;
import io.tidemark.machine.internal.codec.ValueCodec;
import io.tidemark.machine.internal.core.model.MachineLogic.Message;
import io.tidemark.machine.internal.core.model.ResultCommand;
import io.tidemark.machine.internal.core.model.UnreadablePayloadException;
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
  private final CodecContext codec;

  /**
   * The codecs of receiving types that had not started on this node when they were first needed.
   */
  private final Map<String, MachineTypeLogic<?>> unstarted = new ConcurrentHashMap<>();

  private final ValueCodec.Factory senderCodecs;
  private final List<Class<?>> withFailureHandler;

  MachineMessageCodec(
      CodecContext codec, ValueCodec.Factory senderCodecs, Set<Class<?>> withFailureHandler) {
    this.senderCodecs = senderCodecs;
    this.withFailureHandler =
        withFailureHandler.stream().filter(Command.class::isAssignableFrom).toList();
    this.codec = codec;
  }

  /** Serializes a message with the codec of the receiving type. */
  Message encode(Effect.Send send, boolean wantsResult) {
    ReceiverType<?> type = send.type();
    MachineTypeLogic<?> to = codec.started().get(type.name());
    if (to == null) {
      to = unstarted.computeIfAbsent(type.name(), it -> type.logic(codec));
    }
    return new Message(type.name(), send.id(), to.encodeCall(send.command()), wantsResult);
  }

  /** Deserializes a message that this type has sent, together with its reply or failure. */
  RequestWithReply decode(ResultCommand result) {
    MachineTypeLogic<?> from =
        codec.started().getOrDefault(result.source(), unstarted.get(result.source()));
    if (result.isFailure()) {
      // A message may have failed because the receiving type is gone, and with it its codecs.
      Object request =
          from == null
              ? senderCodecs.calls(withFailureHandler).decodeNonNull(result.request())
              : from.decodeCall(result.request());
      return new RequestWithReply(request, result.failure());
    }
    if (from == null) {
      throw new UnreadablePayloadException(
          "a result comes from machine type '%s', which has not started on this node; start it with Machines.init"
              .formatted(result.source()));
    }
    Object request = from.decodeCall(result.request());
    return new RequestWithReply(request, from.decodeReply(request, result.reply()));
  }
}
