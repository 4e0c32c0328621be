package io.tidemark.internal.wire;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.javadsl.Adapter;
import akka.serialization.ByteBufferSerializer;
import akka.serialization.SerializerWithStringManifest;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The Akka serializer for requests to replicas and their responses, such as produce and fetch, when
 * they travel over Akka's remoting instead of Tidemark's own TCP connections. It writes directly
 * into Artery's buffer, which saves a copy of the record batches.
 */
public final class WireSerializer extends SerializerWithStringManifest
    implements ByteBufferSerializer {
  private static final int IDENTIFIER = 7_216_002;

  /**
   * Maximum size of everything except the records: the fields, the sender's ref and the transport's
   * envelope.
   */
  public static final int OVERHEAD_BYTES = 4_096;

  /**
   * The smallest frame size with which a node starts, which is Akka's default. Every message whose
   * size depends on the size of the cluster must fit into such a frame.
   */
  public static final int MIN_FRAME_BYTES = 256 << 10;

  /** Encodes refs as text. */
  private static final class ActorPathCodec implements DataMessageCodec.ActorRefCodec {
    private final ActorRefResolver resolver;

    ActorPathCodec(ActorRefResolver resolver) {
      this.resolver = resolver;
    }

    @Override
    public void put(ByteBuffer out, ActorRef<?> ref) {
      WireFormat.write(out, resolver.toSerializationFormat(ref));
    }

    @Override
    public <T> ActorRef<T> get(ByteBuffer in) {
      return resolver.resolveActorRef(WireFormat.readString(in));
    }
  }

  private final DataMessageCodec.ActorRefCodec refs;

  public WireSerializer(ExtendedActorSystem system) {
    this.refs = new ActorPathCodec(ActorRefResolver.get(Adapter.toTyped(system)));
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public String manifest(Object message) {
    if (message instanceof Data data) {
      return String.valueOf((char) DataMessageCodec.kindOf(data));
    }
    throw new IllegalArgumentException("not a message of the data path: " + message.getClass());
  }

  /**
   * Writes a message into Artery's buffer in big-endian order, and then restores the buffer's own
   * byte order.
   */
  @Override
  public void toBinary(Object message, ByteBuffer out) {
    ByteOrder order = out.order();
    out.order(ByteOrder.BIG_ENDIAN);
    DataMessageCodec.writeHead((Data) message, out, refs);
    out.put(DataMessageCodec.tailOf((Data) message));
    out.order(order);
  }

  @Override
  public byte[] toBinary(Object message) {
    int tailBytes = DataMessageCodec.tailOf((Data) message).remaining();
    ByteBuffer buffer = ByteBuffer.allocate(OVERHEAD_BYTES + tailBytes);
    toBinary(message, buffer);
    byte[] bytes = new byte[buffer.position()];
    buffer.flip().get(bytes);
    return bytes;
  }

  /** Decodes a message from a copy of Artery's buffer, because Artery reuses the buffer. */
  @Override
  public Object fromBinary(ByteBuffer in, String manifest) {
    byte[] copy = new byte[in.remaining()];
    in.get(copy);
    return fromBinary(copy, manifest);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    if (manifest.length() != 1) {
      throw new IllegalArgumentException("unknown manifest " + manifest);
    }
    return DataMessageCodec.read((byte) manifest.charAt(0), ByteBuffer.wrap(bytes), refs);
  }
}
