package io.tidemark.internal.log.actor;

import akka.actor.ExtendedActorSystem;
import akka.serialization.ByteBufferSerializer;
import akka.serialization.SerializerWithStringManifest;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.LogStateCodec;
import io.tidemark.internal.log.PayloadChecksum;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The Akka serializer for the events and snapshots of replicas' event-sourced logs. It delegates to
 * {@code LogEventCodec} and {@code LogStateCodec}, which define the binary formats.
 */
public final class LogSerializer extends SerializerWithStringManifest
    implements ByteBufferSerializer, PayloadChecksum {
  /**
   * The serializer's ID, which Akka stores with all data that the serializer wrote. Never change
   * it.
   */
  public static final int IDENTIFIER = 7_216_001;

  private static final String EVENT_MANIFEST = "E";
  private static final String STATE_MANIFEST = "S";

  /** Creates the serializer. It does not use the actor system, so offline tools may pass null. */
  public LogSerializer(@Nullable ExtendedActorSystem system) {}

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public String manifest(Object o) {
    if (o instanceof LogEvent) {
      return EVENT_MANIFEST;
    } else if (o instanceof LogState) {
      return STATE_MANIFEST;
    }
    throw new IllegalArgumentException("neither a log event nor a log state: " + o.getClass());
  }

  /**
   * Serializes an event or a state in big-endian order, and then restores the buffer's own byte
   * order.
   */
  @Override
  public void toBinary(Object o, ByteBuffer buf) {
    ByteOrder order = buf.order();
    buf.order(ByteOrder.BIG_ENDIAN);
    if (o instanceof LogEvent event) {
      LogEventCodec.encode(event, buf);
    } else {
      LogStateCodec.encode((LogState) o, buf);
    }
    buf.order(order);
  }

  @Override
  public int checksum(Object event, ByteBuffer bytes, int from, int to) {
    return event instanceof BatchesAppended appended
        ? LogEventCodec.checksum(appended, bytes, from, to)
        : Crc32cCombiner.checksum(bytes, from, to);
  }

  @Override
  public byte[] toBinary(Object o) {
    int size =
        o instanceof LogEvent event
            ? LogEventCodec.sizeOf(event)
            : LogStateCodec.sizeOf((LogState) o);
    ByteBuffer buffer = ByteBuffer.allocate(size);
    toBinary(o, buffer);
    byte[] bytes = new byte[buffer.position()];
    buffer.flip().get(bytes);
    return bytes;
  }

  /**
   * Deserializes an event or a state from a copy of the bytes, because the journal reuses its
   * buffer.
   */
  @Override
  public Object fromBinary(ByteBuffer buf, String manifest) {
    byte[] copy = new byte[buf.remaining()];
    buf.get(copy);
    return fromBinary(copy, manifest);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    return read(ByteBuffer.wrap(bytes), manifest);
  }

  /**
   * Reads a {@link LogEvent} or a {@link LogState} without an actor system.
   *
   * @param in read from its position to its limit; batches in the event share its bytes
   * @throws IllegalArgumentException when a newer version wrote it, or it is neither of the two
   */
  public static Object read(ByteBuffer in, String manifest) {
    return switch (manifest) {
      case EVENT_MANIFEST -> LogEventCodec.decode(in);
      case STATE_MANIFEST -> LogStateCodec.decode(in);
      default -> throw new IllegalArgumentException("unknown manifest " + manifest);
    };
  }
}
