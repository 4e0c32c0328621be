package io.tidemark.internal.wire;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.internal.wire.ReplicaMessage.Data;
import java.nio.ByteBuffer;

/**
 * Encodes a request to a replica, or its response, as bytes that need no connection's table of
 * actor refs. The controller quorum embeds such messages in its control messages.
 */
public final class WireSerializer {
  /** The room that a frame keeps for everything except the records. */
  public static final int OVERHEAD_BYTES = 4_096;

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

  public String manifest(Object message) {
    if (message instanceof Data data) {
      return String.valueOf((char) DataMessageCodec.kindOf(data));
    }
    throw new IllegalArgumentException("not a message of the data path: " + message.getClass());
  }

  public byte[] toBinary(Object message) {
    int tailBytes = DataMessageCodec.tailOf((Data) message).remaining();
    ByteBuffer buffer = ByteBuffer.allocate(OVERHEAD_BYTES + tailBytes);
    DataMessageCodec.writeHead((Data) message, buffer, refs);
    buffer.put(DataMessageCodec.tailOf((Data) message));
    byte[] bytes = new byte[buffer.position()];
    buffer.flip().get(bytes);
    return bytes;
  }

  public Object fromBinary(byte[] bytes, String manifest) {
    if (manifest.length() != 1) {
      throw new IllegalArgumentException("unknown manifest " + manifest);
    }
    return DataMessageCodec.read((byte) manifest.charAt(0), ByteBuffer.wrap(bytes), refs);
  }
}
