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
 * Encodes requests to replicas and their responses, both for Tidemark's TCP connections and for
 * Akka's remoting.
 *
 * <p>A message has two parts, so that record batches can be sent without being copied. The head
 * contains a version, the request ID, the reply address of a request, the message's length-prefixed
 * fields ({@link ExtensibleFields}) and the length of the tail, if the type has one. The tail
 * contains the unchanged batches or other payload.
 */
public final class DataMessageCodec {
  private static final byte VERSION = 1;
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

  /** How a transport encodes actor refs. */
  public interface Refs {
    void put(ByteBuffer out, ActorRef<?> ref);

    /**
     * @throws IllegalArgumentException when the bytes are not a valid ref
     */
    <T> ActorRef<T> get(ByteBuffer in);
  }

  private DataMessageCodec() {}

  /** The letter that identifies the message's type. */
  public static byte kindOf(Data message) {
    return WireCodec.of(bodyOf(message)).kind();
  }

  /** Returns whether a message with this letter is an {@link Ask}. */
  public static boolean isRequest(byte kind) {
    return WireCodec.ofKind(kind).isRequest();
  }

  private static Object bodyOf(Data message) {
    if (message instanceof Ask ask) {
      return ask.request();
    } else if (message instanceof Reply reply) {
      return reply.response();
    }
    throw new IllegalArgumentException("unknown message " + message);
  }

  public static void writeHead(Data message, ByteBuffer out, Refs refs) {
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
    WireCodec<T> codec = WireCodec.of(body);
    ExtensibleFields.write(out, body, codec.writer());
    if (codec.records() != null) {
      out.putInt(
          body instanceof FetchResponse fetched
              ? fetched.sizeInBytes()
              : codec.records().apply(body).remaining());
    }
  }

  /** The bytes after the head; they are not copied. */
  public static ByteBuffer tailOf(Data message) {
    return tailOfBody(bodyOf(message));
  }

  private static <T> ByteBuffer tailOfBody(T body) {
    WireCodec<T> codec = WireCodec.of(body);
    return codec.records() == null ? NOTHING : codec.records().apply(body).duplicate();
  }

  /**
   * Reads a message, which shares the buffer's bytes.
   *
   * @throws NewerFormatException when only a later release can read it
   * @throws RuntimeException when the bytes are not a valid message
   */
  public static Data read(byte kind, ByteBuffer in, Refs refs) {
    NewerFormatException.check("message", in.get(), VERSION);
    long id = in.getLong();
    WireCodec<?> codec = WireCodec.ofKind(kind);
    if (codec.isRequest()) {
      ActorRef<Reply> replyTo = refs.get(in);
      return new Ask(id, (ReplicaRequest<?>) readBody(codec, in), replyTo);
    }
    return new Reply(id, (ReplicaResponse) readBody(codec, in));
  }

  private static <T> T readBody(WireCodec<T> codec, ByteBuffer in) {
    T body = ExtensibleFields.read(in, codec.reader());
    return codec.records() == null ? body : codec.withRecords().apply(body, WireFormat.bytes(in));
  }
}
