package io.tidemark.internal.channel.socket;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import io.tidemark.internal.wire.WireSerializer;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Defines the frames on Tidemark's TCP connections, and encodes those of Tidemark's own handshake,
 * in which the peers agree on a protocol version and authenticate.
 *
 * <p>A frame consists of a big-endian 4-byte length, a type byte and the content. The constants
 * here are the types for managing the connection. {@code WireCodec} and {@code ClientMessageCodec}
 * define the types of requests and responses.
 */
public final class FrameFormat {
  /**
   * The first frame from the side that connects: the magic number, its highest protocol version,
   * the strings of {@link Hello}, its lowest version, and its identity. This layout never changes,
   * because every version must understand it.
   */
  public static final byte HELLO = 0;

  /** Shows that the sender is alive. */
  public static final byte PING = 1;

  /** Announces the path of an actor ref. Later messages refer to refs by number, counted from 0. */
  public static final byte REF = 2;

  /** Carries the random bytes with which the listener demands proof of the shared secret. */
  public static final byte CHALLENGE = 3;

  /** Carries the connecting side's proof of the shared secret. */
  public static final byte RESPONSE = 4;

  /** Accepts the connection. It contains the listener's own proof if there is a shared secret. */
  public static final byte WELCOME = 5;

  /**
   * The listener's lowest and highest version, if it does not speak the caller's highest one. Both
   * sides then use the highest common version, or close the connection.
   */
  public static final byte VERSIONS = 6;

  /**
   * The listener's cluster identity, sent before its welcome frame. A client that knew no cluster
   * ID receives it again once the node has one.
   */
  public static final byte IDENTITY = 7;

  /**
   * A control message between nodes: the path of its recipient, which is empty for a request, the
   * message's name, and its CBOR encoding.
   */
  public static final byte CONTROL = 8;

  public static final int LENGTH_BYTES = 4;
  private static final int MAGIC = 0x7469_6465;

  private static final ThreadLocal<ByteBuffer> HEAD_BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocate(WireSerializer.OVERHEAD_BYTES));

  /**
   * A frame to send.
   *
   * @param tail follows the head; often a message's records, which are not copied
   * @param regions file ranges whose contents follow the tail
   */
  public record Frame(ByteBuffer head, ByteBuffer tail, List<FileRegion> regions) {
    public Frame(ByteBuffer head, ByteBuffer tail) {
      this(head, tail, List.of());
    }

    public int sizeInBytes() {
      return head.remaining() + tail.remaining() + FileRegion.totalBytes(regions);
    }
  }

  /**
   * The content of the first frame of a handshake.
   *
   * @param kind the name of the {@code ConnectionKind} that the sender wants
   * @param from the address of the connecting node, or a client's user name
   * @param to the address of the expected node; empty for any node
   * @param nonce the sender's random challenge; empty without a shared secret
   * @param identity the sender's cluster identity. If it is null, the listener does not send its
   *     own
   */
  public record Hello(
      String kind,
      String from,
      String to,
      String nonce,
      ProtocolVersions versions,
      @Nullable NodeIdentity identity) {}

  public static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private FrameFormat() {}

  public static Frame encodeHello(Hello hello) {
    return of(
        HELLO,
        out -> {
          out.putInt(MAGIC).put((byte) hello.versions().highest());
          for (String text : List.of(hello.kind(), hello.from(), hello.to(), hello.nonce())) {
            writeString(out, text);
          }
          out.put((byte) hello.versions().lowest());
          if (hello.identity() != null) {
            out.put(hello.identity().encode());
          }
        },
        EMPTY_BUFFER);
  }

  /**
   * Decodes the first frame of a handshake.
   *
   * @throws IllegalArgumentException if the peer does not speak Tidemark's protocol
   */
  public static Hello decodeHello(ByteBuffer body) {
    if (body.remaining() < 5 || body.getInt() != MAGIC) {
      throw new IllegalArgumentException("the connection did not begin with a greeting");
    }
    int highest = Byte.toUnsignedInt(body.get());
    return new Hello(
        readString(body),
        readString(body),
        readString(body),
        readString(body),
        new ProtocolVersions(Byte.toUnsignedInt(body.get()), highest),
        body.hasRemaining() ? NodeIdentity.decode(body) : null);
  }

  public static Frame encodeVersions(ProtocolVersions versions) {
    return of(VERSIONS, new byte[] {(byte) versions.lowest(), (byte) versions.highest()});
  }

  public static ProtocolVersions decodeVersions(ByteBuffer body) {
    return new ProtocolVersions(Byte.toUnsignedInt(body.get()), Byte.toUnsignedInt(body.get()));
  }

  /**
   * Encodes a request to a replica, or its response, for the client port. The frame's content
   * starts with the correlation ID, which a response repeats.
   */
  public static Frame encodeForClientPort(int correlationId, Data message) {
    Frame frame =
        of(
            DataMessageCodec.kindOf(message),
            head ->
                DataMessageCodec.writeHead(
                    message, head.putInt(correlationId), ClientMessageCodec.NO_REFS),
            DataMessageCodec.tailOf(message));
    if (message instanceof ReplicaMessage.Reply reply
        && reply.response() instanceof FetchResponse fetchResponse) {
      frame = new Frame(frame.head(), frame.tail(), fetchResponse.regions());
      frame.head().putInt(0, frame.sizeInBytes() - LENGTH_BYTES);
    }
    return frame;
  }

  /** Encodes a request to the broker itself, or its response, as CBOR for the client port. */
  public static Frame encodeForClientPort(
      int correlationId, ClientMessageCodec.Kind<?, ?> kind, Object message) {
    return of(
        (byte) kind.code(), head -> head.putInt(correlationId), ClientMessageCodec.write(message));
  }

  static Frame encodePing() {
    return of(PING, new byte[0]);
  }

  static Frame encodeRef(String path) {
    return of(REF, toUtf8(path));
  }

  static String decodeRef(ByteBuffer body) {
    return StandardCharsets.UTF_8.decode(body).toString();
  }

  /**
   * Creates a frame from a small head, which the given function writes, and a tail, which is not
   * copied. The function is called again with a larger buffer if the head does not fit, as with the
   * list of hundreds of aborted transactions in a fetch response.
   */
  public static Frame of(byte kind, Consumer<ByteBuffer> headWriter, ByteBuffer tail) {
    for (ByteBuffer out = HEAD_BUFFER.get(); ; out = ByteBuffer.allocate(4 * out.capacity())) {
      try {
        return of(kind, headWriter, tail, out);
      } catch (BufferOverflowException e) {
        if (out.capacity() >= SendLimits.MAX_BYTES) {
          throw e;
        }
      }
    }
  }

  private static Frame of(
      byte kind, Consumer<ByteBuffer> headWriter, ByteBuffer tail, ByteBuffer out) {
    headWriter.accept(out.clear().position(LENGTH_BYTES).put(kind));
    out.putInt(0, out.position() - LENGTH_BYTES + tail.remaining());
    return new Frame(copyRemaining(out.flip()), tail);
  }

  public static Frame of(byte kind, byte[] body) {
    ByteBuffer frame = ByteBuffer.allocate(LENGTH_BYTES + 1 + body.length);
    frame.putInt(1 + body.length).put(kind).put(body).flip();
    return new Frame(frame, EMPTY_BUFFER);
  }

  private static byte[] toUtf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static void writeString(ByteBuffer out, String text) {
    byte[] bytes = toUtf8(text);
    out.putInt(bytes.length).put(bytes);
  }

  public static String readString(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException(
          "a frame contains a text of " + length + " bytes, which is not allowed");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Consumes the remaining bytes of a buffer, and returns them in a new buffer. */
  public static ByteBuffer copyRemaining(ByteBuffer source) {
    return ByteBuffer.allocate(source.remaining()).put(source).flip();
  }

  /** Copies as many bytes as fit into the target, and advances the positions of both buffers. */
  static void moveBytes(ByteBuffer source, ByteBuffer target) {
    int bytes = Math.min(source.remaining(), target.remaining());
    if (bytes > 0) {
      target.put(target.position(), source, source.position(), bytes);
      target.position(target.position() + bytes);
      source.position(source.position() + bytes);
    }
  }
}
