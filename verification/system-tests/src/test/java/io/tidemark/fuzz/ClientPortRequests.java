package io.tidemark.fuzz;

import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Builds any request of the client port from the components of its record.
 *
 * @param leaf the record to choose where a component has a sealed type
 */
record ClientPortRequests(FieldValues values, Class<?> leaf, ByteBuffer batches) {
  /** The records that implement a sealed type, or the record itself. */
  static List<Class<?>> leavesOf(Class<?> type) {
    if (type == GroupRequest.WithPrincipal.class) {
      // It has no name on the wire.
      return List.of();
    }
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(it -> leavesOf(it).stream()).toList()
        : List.of(type);
  }

  /** The bytes that open a connection without TLS and secrets. */
  static byte[] greeting() {
    var hello = new FrameFormat.Hello("client", "", "", "", ProtocolVersions.CURRENT, null);
    ByteBuffer frame = FrameFormat.encodeHello(hello).head();
    return ByteBuffer.allocate(frame.remaining()).put(frame).array();
  }

  byte[] frame(Class<?> type) {
    Object request = record(type, "");
    if (request instanceof BrokerMessage message) {
      return call(ClientMessageCodec.kindOf(message).code(), ClientMessageCodec.write(message));
    }
    var ask = new ReplicaMessage.Ask(1, (ReplicaRequest<?>) request, null);
    ByteBuffer body = ByteBuffer.allocate(100_000 + DataMessageCodec.tailOf(ask).remaining());
    DataMessageCodec.writeHead(ask, body, ClientMessageCodec.NO_REFS);
    return call(DataMessageCodec.kindOf(ask), body.put(DataMessageCodec.tailOf(ask)).flip());
  }

  static byte[] call(int kind, ByteBuffer body) {
    return frame(kind, ByteBuffer.allocate(4 + body.remaining()).putInt(1).put(body).flip());
  }

  private static byte[] frame(int kind, ByteBuffer body) {
    int length = 1 + body.remaining();
    return ByteBuffer.allocate(4 + length).putInt(length).put((byte) kind).put(body).array();
  }

  /**
   * @throws IllegalArgumentException when the record's constructor rejects the values
   */
  Object record(Class<?> type, String path) {
    RecordComponent[] parts = type.getRecordComponents();
    Object[] arguments =
        Stream.of(parts).map(it -> value(it.getGenericType(), path + "/" + it.getName())).toArray();
    try {
      return type.getConstructor(Stream.of(parts).map(it -> it.getType()).toArray(Class<?>[]::new))
          .newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Chooses the record for a sealed component that the leaf does not determine. */
  private Class<?> anyLeafOf(Class<?> type) {
    if (type == Fetcher.class) {
      // Most fetches come from consumers, because the port rejects a follower at once.
      return values.flag() ? Fetcher.Follower.class : Fetcher.Consumer.class;
    }
    return leavesOf(type).get(0);
  }

  private Object value(Type generic, String path) {
    if (!(generic instanceof Class<?> it && it.isPrimitive()) && values.isNull(path)) {
      return null;
    }
    if (generic instanceof ParameterizedType of) {
      Type[] arguments = of.getActualTypeArguments();
      if (of.getRawType() == Map.class) {
        Map<Object, Object> map = new HashMap<>();
        values.list(
            path, () -> map.put(value(arguments[0], path), value(arguments[1], path + "=")));
        return map;
      }
      // Otherwise it is an actor's ref, which this port does not send.
      return of.getRawType() == List.class
          ? values.list(path, () -> value(arguments[0], path + "[]"))
          : null;
    }
    Class<?> type = (Class<?>) generic;
    if (type == ByteBuffer.class) {
      return path.endsWith("batches") ? batches.duplicate() : ByteBuffer.allocate(1);
    } else if (type.isEnum()) {
      return values.oneOf(List.of(type.getEnumConstants()));
    } else if (type.isSealed()) {
      return record(type.isAssignableFrom(leaf) ? leaf : anyLeafOf(type), path);
    } else if (type.isRecord()) {
      boolean isOptional = path.equals("/transaction");
      return isOptional ? null : record(type, path);
    }
    return switch (type.getSimpleName()) {
      case "boolean" -> values.flag();
      case "byte" -> values.code(path);
      case "short" -> (short) 0;
      case "int", "Integer" -> values.number(path);
      case "long", "Long" -> values.longNumber(path);
      case "UUID" -> values.id();
      case "String" -> values.text(path);
      default -> throw new IllegalStateException("no value for " + type + " at " + path);
    };
  }
}
