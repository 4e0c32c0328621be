package io.tidemark.internal.channel;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ControlSerializer;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Converts the messages between nodes to frames and back, and chooses their connection. Requests to
 * replicas and their replies have a binary format, and all other messages are CBOR. This class is
 * thread-safe.
 */
final class PeerMessageCodec {
  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(PeerMessageCodec.class));
  private final ActorRefResolver resolver;
  private final ControlSerializer serializer;

  PeerMessageCodec(ActorSystem<?> system) {
    this.resolver = ActorRefResolver.get(system);
    this.serializer = new ControlSerializer((ExtendedActorSystem) system.classicSystem());
  }

  /**
   * Prepares a message for sending.
   *
   * @param recipient the recipient of a reply, or null for a request, whose type says who gets it
   */
  PeerOutbox.Message encode(@Nullable ActorRef<?> recipient, Object message) {
    return message instanceof Data data
        ? encodeData(recipient, data)
        : encodeControl(recipient, message);
  }

  private static PeerOutbox.Message encodeData(@Nullable ActorRef<?> recipient, Data message) {
    ByteBuffer tail = DataMessageCodec.tailOf(message);
    return new PeerOutbox.Message(
        ConnectionKind.RECORDS,
        tail.remaining(),
        refs ->
            FrameFormat.of(
                DataMessageCodec.kindOf(message),
                head -> {
                  if (recipient != null) {
                    refs.put(head, recipient);
                  }
                  DataMessageCodec.writeHead(message, head, refs);
                },
                tail));
  }

  /**
   * Names the recipient by its path, because temporary actors would soon fill the table of refs.
   */
  private PeerOutbox.Message encodeControl(@Nullable ActorRef<?> recipient, Object message) {
    FrameFormat.Frame frame =
        FrameFormat.of(
            FrameFormat.CONTROL,
            head -> {
              FrameFormat.writeString(
                  head, recipient == null ? "" : resolver.toSerializationFormat(recipient));
              FrameFormat.writeString(head, serializer.manifest(message));
            },
            ByteBuffer.wrap(serializer.toBinary(message)));
    boolean hasRecords = message instanceof BrokerMessage.RangeFetched;
    return new PeerOutbox.Message(
        hasRecords ? ConnectionKind.RECORDS : ConnectionKind.CONTROL,
        frame.sizeInBytes(),
        refs -> frame);
  }

  /** Decodes a frame of the peer, and passes its message to the inbox. */
  void decode(byte kind, ByteBuffer body, ActorRefTable refs, Address peer, PeerInbox inbox) {
    if (kind == FrameFormat.CONTROL) {
      decodeControl(body, peer, inbox);
    } else if (DataMessageCodec.isRequest(kind)) {
      inbox.deliverRequest(peer, DataMessageCodec.read(kind, body, refs));
    } else {
      inbox.deliverReply(peer, refs.get(body), DataMessageCodec.read(kind, body, refs));
    }
  }

  private void decodeControl(ByteBuffer body, Address peer, PeerInbox inbox) {
    String recipient = FrameFormat.readString(body);
    String name = FrameFormat.readString(body);
    try {
      Object message = serializer.fromBinary(FrameFormat.copyRemaining(body).array(), name);
      if (recipient.isEmpty()) {
        inbox.deliverRequest(peer, message);
      } else {
        inbox.deliverReply(peer, resolver.resolveActorRef(recipient), message);
      }
    } catch (NotSerializableException e) {
      // Keep the connection. A client of a later release would close it with each retry.
      log.warn(() -> "A message from %s is ignored: %s".formatted(peer, e.getMessage()));
    }
  }
}
