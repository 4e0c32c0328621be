package io.tidemark.internal.wire;

import akka.actor.typed.ActorRef;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.nio.ByteBuffer;

/**
 * Encodes requests to replicas and their responses, for the connections between nodes and to
 * clients.
 *
 * <p>A message has two parts, so that record batches can be sent without being copied. The head
 * contains a version, the request ID, the reply address of a request, the message's length-prefixed
 * fields ({@link ExtensibleFields}) and the length of the tail, if the type has one. The tail
 * contains the unchanged batches or other payload.
 */
public final class DataMessageCodec {
  private static final byte VERSION = 1;
  private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0).asReadOnlyBuffer();

  /** How a transport encodes actor refs. */
  public interface ActorRefCodec {
    void put(ByteBuffer out, ActorRef<?> ref);

    /**
     * Reads an actor ref that {@link #put} has written.
     *
     * @throws IllegalArgumentException when the bytes are not a valid ref
     */
    <T> ActorRef<T> get(ByteBuffer in);
  }

  /**
   * A decoded message that has no reply address.
   *
   * @param body a {@link ReplicaRequest} or a {@link ReplicaResponse}
   */
  public record Envelope(long requestId, Object body) {}

  private DataMessageCodec() {}

  /** Returns the ASCII letter that identifies the message's type on the wire. */
  public static byte kindOf(Data message) {
    return WireCodec.forMessage(bodyOf(message)).kind();
  }

  /** Returns whether this type byte belongs to a request rather than a response. */
  public static boolean isRequest(byte kind) {
    return WireCodec.forKind(kind).isRequest();
  }

  private static Object bodyOf(Data message) {
    if (message instanceof Ask ask) {
      return ask.request();
    } else if (message instanceof Reply reply) {
      return reply.response();
    }
    throw new IllegalArgumentException("unknown message " + message);
  }

  /** Writes all of a message except its payload, which {@link #tailOf} returns. */
  public static void writeHead(Data message, ByteBuffer out, ActorRefCodec refs) {
    out.put(VERSION);
    if (message instanceof Ask ask) {
      refs.put(out.putLong(ask.requestId()), ask.replyTo());
      writeFields(ask.request(), out);
    } else if (message instanceof Reply reply) {
      writeFields(reply.response(), out.putLong(reply.requestId()));
    } else {
      throw new IllegalArgumentException("unknown message " + message);
    }
  }

  private static <T> void writeFields(T body, ByteBuffer out) {
    WireCodec<T> codec = WireCodec.forMessage(body);
    ExtensibleFields.write(out, body, codec.writer());
    if (codec.payload() != null) {
      out.putInt(
          body instanceof FetchResponse fetchResponse
              ? fetchResponse.sizeInBytes()
              : codec.payload().extract().apply(body).remaining());
    }
  }

  /**
   * Returns a view of the payload that follows the head, such as record batches. It may be empty.
   */
  public static ByteBuffer tailOf(Data message) {
    return tailOfBody(bodyOf(message));
  }

  private static <T> ByteBuffer tailOfBody(T body) {
    WireCodec<T> codec = WireCodec.forMessage(body);
    return codec.payload() == null
        ? EMPTY_BUFFER
        : codec.payload().extract().apply(body).duplicate();
  }

  /**
   * Reads a message, which shares the buffer's bytes.
   *
   * @throws NewerFormatException when only a later release can read it
   * @throws RuntimeException when the bytes are not a valid message
   */
  public static Data read(byte kind, ByteBuffer in, ActorRefCodec refs) {
    NewerFormatException.checkVersion("message", in.get(), VERSION);
    long requestId = in.getLong();
    WireCodec<?> codec = WireCodec.forKind(kind);
    if (codec.isRequest()) {
      ActorRef<Reply> replyTo = refs.get(in);
      return new Ask(requestId, (ReplicaRequest<?>) readBody(codec, in), replyTo);
    }
    return new Reply(requestId, (ReplicaResponse) readBody(codec, in));
  }

  /**
   * Reads a message from the client port, where a request has no reply address because the response
   * returns on the same connection. Otherwise this works like {@link #read}.
   */
  public static Envelope readWithoutReplyTo(byte kind, ByteBuffer in) {
    NewerFormatException.checkVersion("message", in.get(), VERSION);
    long requestId = in.getLong();
    return new Envelope(requestId, readBody(WireCodec.forKind(kind), in));
  }

  private static <T> T readBody(WireCodec<T> codec, ByteBuffer in) {
    T body = ExtensibleFields.read(in, codec.reader());
    if (codec.payload() == null) {
      return body;
    }
    return codec.payload().attach().apply(body, WireFormat.readBytes(in));
  }
}
