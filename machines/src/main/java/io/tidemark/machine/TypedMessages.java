package io.tidemark.machine;

import io.tidemark.machine.core.MachineLogic.Message;
import io.tidemark.machine.core.Result;
import io.tidemark.machine.core.UnreadableException;
import io.tidemark.machine.internal.PayloadCodec;
import io.tidemark.machine.internal.TypeLogic;
import io.tidemark.machine.internal.TypeLogic.Answered;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Serializes a type's messages and reads their results. Both use the receiver's codecs, because its
 * type declares the migrations. It finds a receiver at its first use, so types may form cycles.
 */
final class TypedMessages {
  private final PayloadCodec codec;

  /** Receivers that had not started on this node at their first message. */
  private final Map<String, TypeLogic<?>> unstarted = new ConcurrentHashMap<>();

  TypedMessages(PayloadCodec codec) {
    this.codec = codec;
  }

  Message encode(Effect.Send send, boolean wantsResult) {
    ReceiverType<?> type = send.type();
    TypeLogic<?> to = codec.started().get(type.name());
    if (to == null) {
      to = unstarted.computeIfAbsent(type.name(), it -> type.logic(codec));
    }
    return new Message(type.name(), send.id(), to.encodeCall(send.command()), wantsResult);
  }

  Answered decode(Result result) {
    TypeLogic<?> from =
        codec.started().getOrDefault(result.source(), unstarted.get(result.source()));
    if (from == null) {
      throw new UnreadableException(
          "a result comes from machine type '%s', which has not started on this node; start it with Machines.init"
              .formatted(result.source()));
    }
    Object request = from.decodeCall(result.request());
    return new Answered(request, from.decodeReply(request, result.reply()));
  }
}
