package io.tidemark.internal.channel.socket;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import io.tidemark.internal.wire.WireSerializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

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
   * The caller's first frame: the magic number, its highest version of the protocol, the texts of
   * {@link Hello}, its lowest version, and its identity. It never changes, because every version
   * must understand it.
   */
  public static final byte HELLO = 0;

  /** Shows that the sender is alive. */
  public static final byte PING = 1;

  /** The next actor ref as text. Messages refer to refs by number, counted from 0. */
  public static final byte REF = 2;

  /** Random bytes of a listener that wants proof of a secret. */
  public static final byte CHALLENGE = 3;

  /** The caller's proof of the secret. */
  public static final byte RESPONSE = 4;

  /**
   * The listener accepts the caller. It contains the listener's own proof, if there is a secret.
   */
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

  public static final int LENGTH_BYTES = 4;
  private static final int MAGIC = 0x7469_6465;

  private static final ThreadLocal<ByteBuffer> HEAD =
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

    public int bytes() {
      return head.remaining() + tail.remaining() + FileRegion.bytesOf(regions);
    }
  }

  /**
   * @param port the name of the {@code PortKind} that the caller expects
   * @param from the address of the calling node, or the name of a user
   * @param to the address of the expected node; empty for any
   * @param nonce the caller's challenge; empty without a secret
   * @param identity null for a caller that does not ask for the listener's
   */
  public record Hello(
      String port,
      String from,
      String to,
      String nonce,
      ProtocolVersions versions,
      NodeIdentity identity) {}

  public static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

  private FrameFormat() {}

  public static Frame hello(Hello hello) {
    return of(
        HELLO,
        out -> {
          out.putInt(MAGIC).put((byte) hello.versions().highest());
          for (String text : List.of(hello.port(), hello.from(), hello.to(), hello.nonce())) {
            out.putInt(bytes(text).length).put(bytes(text));
          }
          out.put((byte) hello.versions().lowest());
          if (hello.identity() != null) {
            out.put(hello.identity().encode());
          }
        },
        NOTHING);
  }

  /**
   * @throws IllegalArgumentException when this is not a handshake
   */
  public static Hello hello(ByteBuffer body) {
    if (body.remaining() < 5 || body.getInt() != MAGIC) {
      throw new IllegalArgumentException("the connection did not begin with a greeting");
    }
    int highest = Byte.toUnsignedInt(body.get());
    return new Hello(
        text(body),
        text(body),
        text(body),
        text(body),
        new ProtocolVersions(
            body.hasRemaining() ? Byte.toUnsignedInt(body.get()) : highest, highest),
        body.hasRemaining() ? NodeIdentity.decode(body) : null);
  }

  public static Frame versions(ProtocolVersions versions) {
    return of(VERSIONS, new byte[] {(byte) versions.lowest(), (byte) versions.highest()});
  }

  public static ProtocolVersions versions(ByteBuffer body) {
    return new ProtocolVersions(Byte.toUnsignedInt(body.get()), Byte.toUnsignedInt(body.get()));
  }

  /**
   * Encodes a request or response for the client port. The frame's content starts with the
   * correlation ID {@code number}, which a response repeats.
   */
  public static Frame call(int number, Data message) {
    Frame frame =
        of(
            DataMessageCodec.kindOf(message),
            head ->
                DataMessageCodec.writeHead(
                    message, head.putInt(number), ClientMessageCodec.NO_REFS),
            DataMessageCodec.tailOf(message));
    if (message instanceof ReplicaMessage.Reply reply
        && reply.response() instanceof FetchResponse fetched) {
      frame = new Frame(frame.head(), frame.tail(), fetched.regions());
      frame.head().putInt(0, frame.bytes() - LENGTH_BYTES);
    }
    return frame;
  }

  public static Frame call(int number, ClientMessageCodec.Kind<?, ?> kind, Object message) {
    return of((byte) kind.code(), head -> head.putInt(number), ClientMessageCodec.write(message));
  }

  static Frame ping() {
    return of(PING, new byte[0]);
  }

  static Frame ref(String path) {
    return of(REF, bytes(path));
  }

  static String ref(ByteBuffer body) {
    return StandardCharsets.UTF_8.decode(body).toString();
  }

  /**
   * @throws java.nio.BufferOverflowException when the head is too large
   */
  public static Frame of(byte kind, Consumer<ByteBuffer> head, ByteBuffer tail) {
    ByteBuffer out = HEAD.get().clear().position(LENGTH_BYTES).put(kind);
    head.accept(out);
    out.putInt(0, out.position() - LENGTH_BYTES + tail.remaining());
    return new Frame(copy(out.flip()), tail);
  }

  public static Frame of(byte kind, byte[] body) {
    ByteBuffer frame = ByteBuffer.allocate(LENGTH_BYTES + 1 + body.length);
    frame.putInt(1 + body.length).put(kind).put(body).flip();
    return new Frame(frame, NOTHING);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException(
          "the greeting contains a text of " + length + " bytes, which is not allowed");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Takes the remaining bytes into a buffer of their own. */
  public static ByteBuffer copy(ByteBuffer from) {
    return ByteBuffer.allocate(from.remaining()).put(from).flip();
  }

  /** Moves as many bytes as fit. */
  static void move(ByteBuffer from, ByteBuffer to) {
    int bytes = Math.min(from.remaining(), to.remaining());
    if (bytes > 0) {
      to.put(to.position(), from, from.position(), bytes);
      to.position(to.position() + bytes);
      from.position(from.position() + bytes);
    }
  }
}
